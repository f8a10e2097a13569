import { snapshotCopies } from '#volumes/replicated';
import { describeWith } from '../../tools/requirements';
import { seed } from '../../tools/run-settings';
import { describeSequence, drawSequence, type Sequence } from '../simulation/steps';
import { needs } from '../volumes/volume-lab';
import { isFeasible, type Outcome, predict, refusable, withShortPauses } from './prediction';
import { RealCluster } from './real-cluster';
import { RealRun } from './real-run';

/** `NESTOR_SERVER_SEQUENCE_SEEDS=12,345` repeats the sequences that a failure names. */
const SEEDS = process.env['NESTOR_SERVER_SEQUENCE_SEEDS']?.split(',').map(Number);
const COUNT = SEEDS?.length ?? Number(process.env['NESTOR_SERVER_SEQUENCES'] ?? 50);
/** With the start of a cluster and the repairs at the end, a sequence then takes about five minutes. */
const MAX_SECONDS = 200;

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

/** Sorted by setup, so that consecutive sequences can share a cluster. */
async function chooseCases(): Promise<Case[]> {
  const cases: Case[] = [];
  for (const one of SEEDS ?? []) cases.push(await drawCase(withShortPauses(drawSequence(one))));
  for (let next = seed; cases.length < COUNT; next++) {
    const sequence = withShortPauses(drawSequence(next));
    const seconds = sequence.steps.reduce((sum, step) => sum + step.seconds, 0);
    if (!isFeasible(sequence) || sequence.setup.servers > 3 || seconds > MAX_SECONDS) continue;
    const drawn = await drawCase(sequence);
    if (isEventful(drawn)) cases.push(drawn);
  }
  return cases.sort((a, b) => JSON.stringify(a.sequence.setup).localeCompare(JSON.stringify(b.sequence.setup)));
}

/** Whether a green cluster is in the state with which the model begins. */
function isReusable({ setup, usable, serving, volume, volumes }: RealCluster, next: Sequence): boolean {
  const hasSnapshots = volumes.flatMap(snapshotCopies).some(({ kind }) => kind !== 'history');
  const hasFirstVolume =
    setup.storageClass === 'local-path' ? volumes.length === 0 : volumes.length === 1 && volume !== undefined;
  const hasAllServers = usable.length === setup.servers && serving.length === setup.servers;
  return JSON.stringify(setup) === JSON.stringify(next.setup) && hasAllServers && hasFirstVolume && !hasSnapshots;
}

jest.setTimeout(30 * 60_000);

describeWith([...needs], 'sequences of the simulation on real servers', () => {
  let cases: Case[];
  let cluster: RealCluster | undefined;
  let isGreen = false;

  beforeAll(async () => {
    cases = await chooseCases();
  });
  afterAll(() => cluster?.lab.destroy());

  it.each(Array.from({ length: COUNT }, (_, index) => index))(
    'keep the four promises and end as the model does: %i',
    async (index) => {
      const { sequence, prediction } = cases[index]!;
      process.stdout.write(`${describeSequence(sequence)}\n`);
      const isReused = isGreen && isReusable(cluster!, sequence);
      isGreen = false;
      if (!isReused) {
        await cluster?.lab.destroy();
        cluster = await RealCluster.create(sequence.setup);
        await cluster.start();
      }
      const run = new RealRun(cluster!, sequence, prediction);
      await run.explaining(async () => {
        await run.runSteps();
        const outcome = await run.finish();
        cluster!.database.setWriting(true);
        isGreen = true;
        expect(outcome).toMatchObject(prediction);
      });
    },
  );
});
