/** @needs root nats */
import { setTimeout as wait } from 'node:timers/promises';
import { Random } from '#testing';
import { eventually } from '../../tools/eventually';
import { lengthFactor, seed } from '../../tools/run-settings';
import { ServersLab } from '../servers-lab';
import { expectAgreeingCaches, expectWholeBus } from './consistency';
import { type FaultName, faults } from './faults';
import { INIT_FLAGS, LoadedCluster, SERVERS } from './loaded-cluster';

const minutes = Number(process.env['SERVER_CHAOS_MINUTES'] ?? 12 * lengthFactor);
const say = (line: string): void =>
  void process.stderr.write(`servers (seed ${seed}, ${process.uptime().toFixed(0)} s): ${line}\n`);

describe('three servers and a worker under load', () => {
  let lab: ServersLab;
  let cluster: LoadedCluster;
  beforeAll(async () => {
    lab = await ServersLab.create(4);
    cluster = new LoadedCluster(lab);
  }, 60_000);
  afterAll(async () => {
    await cluster.close();
    await lab.destroy();
  }, 120_000);

  async function injectFaults(): Promise<void> {
    const random = new Random(seed);
    const end = performance.now() + minutes * 60_000;
    const names = Object.keys(faults) as FaultName[];
    for (let deck: FaultName[] = []; performance.now() < end;) {
      // Short runs meet each kind of fault too.
      if (deck.length === 0) deck = random.shuffled(names);
      const [host, fault] = [random.one(SERVERS), deck.pop()!];
      const [restartsWorker, extraMs] = [random.chance(0.3), random.chance(0.1) ? 100_000 : random.below(3_000)];
      const { restore, ...outage } = await cluster.fail(host, fault);
      const figures = Object.entries(outage).map(([name, seconds]) => `${name} ${seconds.toFixed(1)} s`);
      say(`${host} ${fault}: ${figures.join(', ')}`);
      await eventually(async () => {
        expect(await cluster.holdersOfVirtualAddress()).toEqual([expect.not.stringMatching(host)]);
      }, 10_000);
      if (restartsWorker) await cluster.restartWorker(SERVERS.find((other) => other !== host)!);
      await wait(Math.min(extraMs, Math.max(0, end - performance.now())));
      await restore();
      await cluster.untilRecovered();
      expect(await cluster.lostWrites()).toEqual([]);
    }
  }

  it(
    'survive any failure of one machine, lose no write, and agree afterwards',
    async () => {
      try {
        const token = await lab.init('host1', INIT_FLAGS);
        // The worker must learn of the servers that join after it.
        await cluster.joinWorker();
        for (const host of SERVERS.slice(1)) await lab.join(host, token);
        await cluster.startLoad();
        say('the cluster is ready');
        await injectFaults();
        await cluster.stopLoad();
        expect(await cluster.lostWrites()).toEqual([]);
        await expectWholeBus(lab);
        say(`${await expectAgreeingCaches(lab, cluster.api('host1'))} informers agree`);
      } catch (error) {
        say(cluster.logs());
        throw error;
      }
    },
    (minutes + 20) * 60_000,
  );
});
