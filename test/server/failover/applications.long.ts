/** @needs root nats postgres alone */
import { availableParallelism } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import { serverPorts } from '#cluster';
import { eventually } from '../../tools/eventually';
import { isLong, lengthFactor } from '../../tools/run-settings';
import { ServersLab, START_MS } from '../servers-lab';
import { addressHolders, Application, runScript } from './application';
import { type FaultName, faults } from './faults';
import { INIT_FLAGS, SERVERS } from './loaded-cluster';

// `npm run bench outage` runs the tests under "figures".

/** How long each outage lasts. It exceeds five minutes, for which pods tolerate an unreachable node by default. */
const minutes = Number(process.env['OUTAGE_MINUTES'] ?? (isLong ? 5 + lengthFactor : 10));
if (!(minutes > 0)) throw new Error('OUTAGE_MINUTES must be a positive number');
const report = (line: string): void => void process.stdout.write(`bench: ${line}\n`);
const secondsSince = (start: number, end = performance.now()): string => `${((end - start) / 1000).toFixed(1)} s`;

jest.setTimeout((minutes + 10) * 60_000);

describe('an application on three servers', () => {
  let lab: ServersLab;
  let application: Application;
  let holder = '';
  let others: string[];

  beforeAll(async () => {
    lab = await ServersLab.create(4);
    await lab.formCluster(`${INIT_FLAGS} --ingress`, SERVERS);
    application = await Application.start(lab, 'host4');
  });
  beforeEach(async () => {
    await lab.waitUntilHealthy('host1');
    await application.requests.untilSteady(START_MS);
    const holders = await addressHolders(lab);
    expect(holders).toHaveLength(1);
    holder = holders[0]!;
    others = SERVERS.filter((host) => host !== holder);
  });
  afterAll(async () => {
    await application?.close();
    await lab?.destroy();
  });

  /** Counts from before the fault until the cluster is healthy again. */
  async function expectNoFailure(what: string, begin: () => Promise<unknown>, end: () => Promise<unknown>) {
    const transitions = async (): Promise<number> =>
      Number(
        await lab.sh(holder, 'kubectl -n kube-system get lease virtual-address -o jsonpath={.spec.leaseTransitions}'),
      );
    const [before, start] = [await transitions(), performance.now()];
    await begin();
    await wait(minutes * 60_000);
    await end();
    await lab.waitUntilHealthy(holder);
    await application.requests.untilSteady(START_MS);
    const failed = application.requests.failures.filter(({ at }) => at > start);
    const moves = (await transitions()) - before;
    report(`${what} for ${minutes} min: ${failed.length} failed requests (goal 0), ${moves} moves of the address`);
    expect(failed.map(({ at, message }) => `${secondsSince(start, at)}: ${message}`)).toEqual([]);
    expect(moves).toBe(0);
  }

  describe('figures', () => {
    it('loses no request with all cores busy', async () => {
      const script = `for (let i = 0; i < ${4 * availableParallelism()}; i++) new worker_threads.Worker('for (;;);', { eval: true })`;
      const resources = { requests: { cpu: '300m' } };
      const pods = SERVERS.map((nodeName) => runScript(nodeName, script, { resources }, { nodeName }));
      await expectNoFailure(
        'all cores busy',
        () => lab.sh(holder, `${pods.join('')}kubectl wait --for=condition=Ready pod --all --timeout 200s`),
        () => lab.sh(holder, `kubectl delete pod ${SERVERS.join(' ')}`),
      );
    });

    it('loses no request without a majority of the store', async () => {
      // Block the ports of two store members. SIGSTOP would not keep them down, because a server restarts a store that hangs.
      const ports = `{ ${serverPorts.store}, ${serverPorts.storePeers} }`;
      const chain = `chain cut { type filter hook input priority -10; tcp dport ${ports} drop; tcp sport ${serverPorts.storePeers} drop; }`;
      const onOthers = (command: string) => () => Promise.all(others.map((host) => lab.must(host, command)));
      await expectNoFailure(
        'no majority',
        onOthers(`nft 'table inet fault { ${chain}; }'`),
        onOthers('nft delete table inet fault'),
      );
    });

    it('avoids the pods of two lost machines', async () => {
      const start = performance.now();
      const restores = await Promise.all(others.map((host) => faults['cut off'](lab, host)));
      await wait(30_000);
      const lastFailure = Math.max(start, application.requests.failures.at(-1)?.at ?? 0);
      await Promise.all(restores.map((restore) => restore()));
      report(
        `two of three machines lost with their pods: the last request fails after ${secondsSince(start, lastFailure)}`,
      );
      expect(lastFailure - start).toBeLessThan(20_000);
    });
  });

  it.each(Object.keys(faults) as FaultName[])('moves the address from a holder that is %s', async (fault) => {
    const start = performance.now();
    const restore = await faults[fault](lab, holder);
    const successor = expect.not.stringMatching(holder);
    await eventually(async () => expect(await addressHolders(lab)).toContainEqual(successor));
    const moved = secondsSince(start);
    await eventually(async () => expect(await addressHolders(lab)).toEqual([successor]), 5_000);
    report(`holder ${fault}: another server has the address after ${moved}, and alone after ${secondsSince(start)}`);
    await restore();
  });

  // This test comes last, because it removes a server.
  it('starts the log service elsewhere only when its lost server is removed', async () => {
    const search = async (host: string) => expect(await lab.sh(host, 'nestor logs listening')).toContain('listening');
    await eventually(() => search('host3'), START_MS);
    await lab.sh('host3', 'nestor dashboard --url');
    await faults.killed(lab, 'host3');
    await eventually(() => lab.sh('host1', 'kubectl create namespace brief --dry-run=server'));
    await lab.sh('host1', 'kubectl create namespace brief; kubectl delete namespace brief --timeout 100s');
    // The earlier lines are lost with their database.
    await lab.sh('host1', runScript('late', 'console.log("listening")', {}, { nodeName: 'host1' }));
    await expect(search('host1')).rejects.toThrow('nestor server remove host3');
    expect(await lab.sh('host1', 'nestor dashboard --url')).toContain('/login#code=');
    await lab.sh('host1', 'nestor server remove host3');
    await eventually(
      async () => expect(await lab.sh('host1', 'kubectl api-resources')).not.toContain('logs.nestor'),
      60_000,
    );
    await eventually(() => search('host2'), START_MS);
  });
});
