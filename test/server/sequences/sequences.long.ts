/** @needs root nats btrfs postgres alone */
import { availableParallelism } from 'node:os';
import { Semaphore } from '#machinery';
import { lengthFactor, seed } from '../../tools/run-settings';
import { describeSequence, drawSequence, type Sequence } from '../../standalone/simulation/steps';
import { isFeasible, type Outcome, predict, refusable, adaptToRealServers } from './prediction';
import { RealCluster } from './real-cluster';
import { RealRun } from './real-run';

/** `NESTOR_SERVER_SEQUENCE_SEEDS=12,345` repeats the sequences that a failure names. */
const SEEDS = process.env['NESTOR_SERVER_SEQUENCE_SEEDS']?.split(',').map(Number);
const COUNT = SEEDS?.length ?? Number(process.env['NESTOR_SERVER_SEQUENCES'] ?? 9 * lengthFactor);
/** With the start of a cluster and the repairs at the end, a sequence then takes four or five minutes. */
const MAX_SECONDS = 120;

interface Case {
  readonly sequence: Sequence;
  readonly prediction: Outcome;
}

/** Whether the model is sure that rows are lost or kept aside, or that a command with a plan takes effect. */
function isEventful({ sequence, prediction }: Case): boolean {
  const takesEffect = sequence.steps.some(
    ({ action }, index) =>
      action !== 'repair' && refusable.some((one) => one === action) && prediction.steps[index]!.verdict === 'done',
  );
  return takesEffect || prediction.hasLostRows === true || prediction.hasKeptSnapshot === true;
}

async function drawCase(sequence: Sequence): Promise<Case> {
  return { sequence, prediction: await predict(sequence) };
}

async function chooseCases(): Promise<Case[]> {
  const cases: Case[] = [];
  for (const one of SEEDS ?? []) cases.push(await drawCase(adaptToRealServers(drawSequence(one))));
  for (let next = seed; cases.length < COUNT; next++) {
    const sequence = adaptToRealServers(drawSequence(next));
    const seconds = sequence.steps.reduce((sum, step) => sum + step.seconds, 0);
    if (!isFeasible(sequence) || sequence.setup.servers > 3 || seconds > MAX_SECONDS) continue;
    const drawn = await drawCase(sequence);
    if (isEventful(drawn)) cases.push(drawn);
  }
  return cases;
}

jest.setTimeout(Math.max(COUNT, 3) * 10 * 60_000);

describe('sequences of the simulation on real servers', () => {
  /** A sequence waits much of its time, but the start of a cluster keeps two processors busy. */
  const clusters = new Semaphore(availableParallelism() + 1);
  const starts = new Semaphore(1);
  let results: PromiseSettledResult<void>[];

  // With `it.concurrent`, jest would refuse to load modules whenever one of the tests has ended.
  beforeAll(async () => {
    const cases = await chooseCases();
    results = await Promise.allSettled(cases.map((one) => clusters.run(() => runCase(one))));
  });

  async function runCase({ sequence, prediction }: Case): Promise<void> {
    process.stdout.write(`${describeSequence(sequence)}\n`);
    const cluster = await RealCluster.create(sequence.setup);
    const run = new RealRun(cluster, sequence, prediction);
    try {
      await run.explaining(async () => {
        await starts.run(() => cluster.start());
        await run.runSteps();
        expect(await run.finish()).toMatchObject(prediction);
      });
    } finally {
      await cluster.lab.destroy();
    }
  }

  it.each(Array.from({ length: COUNT }, (_, index) => index))(
    'keep the four promises and end as the model does: %i',
    (index) => {
      const result = results[index]!;
      if (result.status === 'rejected') throw result.reason;
    },
  );
});
