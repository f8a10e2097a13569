import { mistakes } from './mistakes';
import { readCounts, runSimulation } from './run-command';

const MAX_SEEDS = 60;

it('finds each planted mistake, and all within ten minutes of CPU time', () => {
  let totalSeconds = 0;
  const revealingSeeds = new Set<string>();
  for (const [name, { breaks }] of Object.entries(mistakes)) {
    const { stdout, failure } = runSimulation('--mistake', name, '--seed', 1, '--seeds', MAX_SEEDS, '--counts');
    const [, seed = '', invariant] = /^seed (\d+) violates (\S+)/m.exec(failure) ?? [];
    const seconds = readCounts(stdout, 'CPU seconds').reduce((sum, one) => sum + one, 0);
    process.stdout.write(`${name}: seed ${seed} violates ${invariant}, after ${seconds} s\n`);
    expect(breaks).toContain(invariant);
    expect(failure).toContain(`npm run simulate -- --seed ${seed} --mistake ${name} --trace`);
    totalSeconds += seconds;
    revealingSeeds.add(seed);
  }
  for (const seed of revealingSeeds) expect(runSimulation('--seed', seed).failure).toBe('');
  expect(totalSeconds).toBeLessThan(600);
}, 3_600_000);
