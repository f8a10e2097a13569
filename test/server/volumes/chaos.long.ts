/** @needs root nats btrfs postgres */
import { setTimeout as sleep } from 'node:timers/promises';
import { lengthFactor } from '../../tools/run-settings';
import { START_MS } from '../servers-lab';
import { connection, DISK, VolumeLab } from './volume-lab';

const MINUTES = Number(process.env['VOLUME_CHAOS_MINUTES'] ?? 12 * lengthFactor);
/** pgbench adds each amount to all three tables in one transaction. */
const IS_CONSISTENT = `select (select sum(abalance) from pgbench_accounts) = all
  (select sum(tbalance) from pgbench_tellers union all select sum(bbalance) from pgbench_branches)`;

jest.setTimeout(MINUTES * 60_000 + 4 * START_MS);

describe('PostgreSQL on two replicated claims, under faults', () => {
  let lab: VolumeLab;
  afterAll(() => lab?.servers.destroy());

  /** Each returns its repair. */
  const faults: Record<string, (host: string) => Promise<() => Promise<unknown>>> = {
    async crash(host) {
      await lab.servers.crash(host);
      return () => lab.reboot(host);
    },
    async cut(host) {
      await lab.servers.setCable(host, 'down');
      return () => lab.servers.setCable(host, 'up');
    },
    async pause(host) {
      await lab.servers.setPaused(host, true);
      return () => lab.servers.setPaused(host, false);
    },
  };
  const situations = ['failover', 'short outage', 'standby', 'drain'];

  /** The time until which the last failover has promised every write. */
  async function promisedUntil(): Promise<number> {
    const events = await lab.sh('kubectl get events --field-selector reason=VolumeFailedOver');
    return Math.max(0, ...[...events.matchAll(/Writes after (\S+)/g)].map(([, time]) => Date.parse(time!)));
  }

  it('stays consistent, and has every row that is older than the reported age', async () => {
    lab = await VolumeLab.create();
    await lab.addDisks(8);
    await lab.formCluster(`--replicated-volumes ${DISK}`);
    await lab.importImage();
    await lab.startDatabase('replicated-failover', '1500Mi', true);
    await lab.sh(`${connection}; pgbench --initialize`);
    const deck: [string, string][] = [];
    for (const end = Date.now() + MINUTES * 60_000; Date.now() < end;) {
      if (deck.length === 0)
        for (const fault in faults) for (const situation of situations) deck.push([fault, situation]);
      const [fault, situation] = deck.splice(Math.floor(Math.random() * deck.length), 1)[0]!;
      const { primary, standbys } = await lab.replicated();
      const victim =
        situation === 'standby' || (situation === 'drain' && Math.random() < 0.5) ? standbys[0]!.node : primary;
      lab.client = lab.servers.hosts.find((host) => host !== victim && host !== primary)!;
      const earlier = await promisedUntil();
      const writer = await lab.startWriter();
      const load = lab.servers.start(
        lab.client,
        `${connection}; exec pgbench --no-vacuum --client 2 --rate 50 --time 600`,
      );
      await sleep(5_000 + Math.random() * 5_000);
      if (situation === 'drain') {
        await lab.sh(`kubectl cordon ${primary}; kubectl delete pod postgres-0 --wait=false`);
        await sleep(Math.random() * 2_000);
      }

      const repair = await faults[fault]!(victim);
      const failedAt = Date.now();
      await (situation === 'failover' ? lab.runsOn(standbys[0]!.node) : sleep(Math.random() * 20_000));
      const repairedAt = Date.now();
      await repair();
      await lab.until(() => lab.sh(`kubectl uncordon ${primary}`));
      // What a failover has left behind is a problem until a person gives it up.
      const deleteKept = "{ nestor status 2>&1 || true; } | grep -o 'nestor volume delete-snapshot .*' | sh";
      await lab.until(() => lab.sh(`${deleteKept}; nestor status`), START_MS);
      await Promise.all([writer.stop(), load.stop()]);

      const [lost, until] = [await lab.lostRows(writer), await promisedUntil()];
      process.stdout.write(
        `${fault} of ${victim} (${situation}) for ${(repairedAt - failedAt) / 1000} s: ${lost.length} rows lost\n`,
      );
      if (until === earlier) expect(lost).toEqual([]);
      // A row has the time of its insert, which is a little before its commit.
      expect(lost.slice(1).filter((time) => time < until)).toEqual([]);
      // The writer's connection to the old pod must not work again.
      if (situation === 'failover') expect(lost.filter((time) => time > repairedAt).length).toBeLessThan(2);
      expect(await lab.query(IS_CONSISTENT)).toBe('t');
    }
  });
});
