// `npm run endurance -- --minutes 60`: runs a cluster for hours under constant change (test/processes/endurance).
import { runLongTest } from './long-test.mjs';

const HELP = `Usage: npm run endurance -- [options]

Creates, changes and deletes objects constantly. Then checks that no acknowledged write is lost, that all caches agree with the store, and
that memory, file descriptors, timers and the store have not grown (test/processes/endurance/README.md).

With the real clock, every component is a process of its own, and they are killed in turn with SIGKILL. Needs nats-server.
With the simulated clock, the cluster runs in one process. Its components are cut off in turn, and nodes are lost. Twelve hours take a few
minutes.

    --clock C     real (default) or simulated
    --minutes N   duration (default 60)
    --pause N     milliseconds between two requests of each of the two clients (default 3000; simulated 30000)
    --kill N      seconds between two kills (default 60; simulated 600)
    --record F    writes the readings of each process to this file, one JSON object a line
    --seed S      repeats the same changes and kills in the same order, but with different timing (default: random; printed)
`;

runLongTest({
  suite: 'test/processes/endurance/endurance.long',
  prefix: 'ENDURANCE',
  help: HELP,
  defaults: { clock: 'real', minutes: '60', pause: undefined, kill: undefined, record: undefined, seed: undefined },
});
