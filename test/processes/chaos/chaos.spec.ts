/** @needs root faketime */
import { isLong, lengthFactor, seed as runSeed } from '../../tools/run-settings';
import { runChaos } from './chaos';
import { etcdMembers, nestorMembers } from './member-kind';
import { faults, nestorFaults } from './nemesis';

const env = (name: string, otherwise: number): number => Number(process.env[name] ?? otherwise);

/** `npm run chaos -- --help` lists the options. */
const minutes = env('CHAOS_MINUTES', isLong ? 2 * lengthFactor : 0.5);
const seed = env('CHAOS_SEED', runSeed);
const sizes = (process.env['CHAOS_MEMBERS'] ?? (isLong ? '3,5' : '3')).split(',').map(Number);
const isEtcd = process.env['CHAOS_STORE'] === 'etcd';
const faultPattern = new RegExp(process.env['CHAOS_FAULTS'] ?? '');
const selectedFaults = Object.entries(isEtcd ? faults : { ...faults, ...nestorFaults }).filter(([name]) =>
  faultPattern.test(name),
);

describe('with injected faults', () => {
  it.each(sizes)(
    'a store of %i members stays consistent and loses no acknowledged write',
    async (size) => {
      const log = (line: string): void => void process.stderr.write(`chaos (seed ${seed}): ${line}\n`);
      const { violations, ...report } = await runChaos({
        kind: isEtcd ? etcdMembers : await nestorMembers(),
        size,
        clients: 8,
        durationMs: minutes * 60_000,
        seed,
        faults: Object.fromEntries(selectedFaults),
        log,
      });
      log(JSON.stringify(report));
      expect(violations).toEqual([]);
      // The checks prove nothing unless enough requests succeeded.
      expect(report.acknowledged).toBeGreaterThan(20 * minutes);
      expect(report.moves).toBeGreaterThan(20 * minutes);
      expect(report.leases).toBeGreaterThan(0);
    },
    minutes * 60_000 + 600_000,
  );
});
