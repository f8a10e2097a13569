import { lengthFactor, seed } from '../../tools/run-settings';
import { readCounts, runSimulation } from './run-command';

const minutes = Number(process.env['NESTOR_SIMULATION_MINUTES'] ?? 12 * lengthFactor);

it(
  `keeps its invariants for ${minutes} minutes of seeds, and repeats the last seed`,
  () => {
    const { stdout, failure, lastLine } = runSimulation('--seed', seed, '--minutes', minutes, '--counts');
    expect(failure).toBe('');
    const last = seed + stdout.match(/^digest /gm)!.length - 1;
    process.stdout.write(`seeds ${seed} to ${last} passed\n`);
    expect(runSimulation('--seed', last).lastLine).toBe(lastLine);
    // Faults that no longer reach these paths would prove little.
    const paths = ['new leader', 'snapshot sent', 'history expired', 'lost: API response', 'register swap'];
    expect(paths.filter((name) => readCounts(stdout, name).length === 0)).toEqual([]);
  },
  (minutes + 10) * 60_000,
);
