// `npm run chaos -- --minutes 10 --seed 7`: tests the consistency of a store with several members under faults (test/processes/chaos).
import { runLongTest } from './long-test.mjs';

const HELP = `Usage: npm run chaos -- [options]

Kills, pauses, partitions and replaces store members, and fills their disks, while clients read and write. Each member runs in its own
network namespace. Then checks the clients' history: linearizability, no lost acknowledged writes, watches without gaps, and leases that
expire on time. Needs root, ip, nft and libfaketime.

    --minutes N   duration (default 1)
    --seed S      repeats the same operations and faults in the same order, but with different timing (default: random; printed)
    --members L   number of members; a comma-separated list runs one test for each (default 3,5)
    --faults F    only faults whose name matches this regular expression, such as 'power|slow' (default: all of test/processes/chaos/nemesis.ts)
    --store S     nestor (default), or etcd, to validate the test itself
`;

runLongTest({
  suite: 'test/processes/chaos/chaos.spec',
  prefix: 'CHAOS',
  help: HELP,
  defaults: { minutes: '1', seed: undefined, members: '3,5', store: 'nestor', faults: undefined },
});
