/** @needs root nats btrfs postgres */
import { formatCommand, type Problem } from '#diagnosis';
import { eventually } from '../../tools/eventually';
import { START_MS } from '../servers-lab';
import { type Sequence } from '../../standalone/simulation/steps';
import { CLAIM, type Row } from './database';
import { type Outcome, predict } from './prediction';
import { RealCluster } from './real-cluster';
import { RealRun } from './real-run';

/** The machine 0 is the first primary. Both it and the promoted standby take writes, and the recovery decides for the former. */
const sequence: Sequence = {
  seed: 0,
  setup: { servers: 3, workers: 0, storageClass: 'replicated', standbys: 1, hasOtherVolumes: false },
  steps: [
    { action: 'cut', on: 0, choice: 0, seconds: 15 },
    { action: 'promote', on: 'standby', choice: 0, seconds: 15 },
    { action: 'powerOff', on: 1, choice: 0, seconds: 0 },
    { action: 'powerOff', on: 2, choice: 0, seconds: 0 },
    { action: 'recover', on: 0, choice: 0, seconds: 15 },
  ],
};

const isAboutKeptSnapshot = ({ id }: Problem): boolean => id === 'volume-writes-kept';

jest.setTimeout(5 * START_MS);

describe('PostgreSQL after a promotion, a power cut, and the recovery of the old primary', () => {
  let cluster: RealCluster;
  let run: RealRun;
  let prediction: Outcome;
  let problems: readonly Problem[];

  const sh = async (command: string): Promise<string> => cluster.lab.sh(cluster.hosts[0]!, command);
  const recoveredRows = (): Row[] => cluster.database.acknowledged().filter(({ host }) => host === cluster.hosts[0]);
  const promotedRows = (): Row[] => cluster.database.acknowledged().filter(({ host }) => host !== cluster.hosts[0]);

  /** The third server may keep an earlier snapshot of the promoted one, and report it sooner. */
  function namesPromotedSnapshot({ params }: Problem): boolean {
    const records = Object.values(cluster.machines.records(promotedRows()[0]!.host));
    return records.some(({ kept }) => kept.some((name) => String(params['snapshot']).includes(name)));
  }

  async function missingOf(rows: readonly Row[]): Promise<Row[]> {
    const visible = await eventually(async () => {
      const ids = await cluster.database.visible(cluster.hosts[0]!);
      if (ids === undefined) throw new Error('PostgreSQL does not respond');
      return ids;
    }, START_MS);
    return rows.filter(({ id }) => !visible.has(id));
  }

  beforeAll(async () => {
    prediction = await predict(sequence);
    cluster = await RealCluster.create(sequence.setup);
    run = new RealRun(cluster, sequence, prediction);
    await run.explaining(async () => {
      await cluster.start();
      await run.runSteps();
      problems = await run.followStatus(
        (all) => all.length > 0 && all.every(namesPromotedSnapshot),
        isAboutKeptSnapshot,
      );
    });
  });
  afterAll(() => cluster?.lab.destroy());

  it('has every row of the recovered server when the others have rejoined, and reports the rows of the promoted one', async () => {
    expect(await missingOf(recoveredRows())).toEqual([]);
    expect(promotedRows()).not.toEqual([]);
    expect(await missingOf(promotedRows())).toEqual(promotedRows());
    await cluster.lab.waitForProblem(cluster.hosts[0]!, { id: 'volume-writes-kept' });
  });

  it('names the kept snapshot when its server is to leave', async () => {
    const leave = cluster.lab.sh(promotedRows()[0]!.host, 'nestor server leave --dry-run');
    await expect(leave).rejects.toThrow(new RegExp(`kept snapshot \\S+ of ${CLAIM}`));
  });

  it('rolls back to the kept snapshot, and from there to a named one', () =>
    run.explaining(async () => {
      const toKept = formatCommand(problems[0]!.steps.find(({ id }) => id === 'roll-back-volume')!.command);
      const [recovered, promoted] = [recoveredRows(), promotedRows()];
      await sh(`nestor volume snapshot ${CLAIM} --as recovered`);
      const takenAt = Date.now();
      const readPod = () => sh('kubectl get pod postgres-0 -o jsonpath={.metadata.uid}');
      const pod = await readPod();
      expect(await sh(`${toKept} --dry-run`)).toContain('The present state is kept');
      expect(await readPod()).toBe(pod);
      await eventually(() => expect(recoveredRows().at(-1)!.time).toBeGreaterThan(takenAt), START_MS);

      expect(await run.administrator.type(cluster.hosts[0]!, toKept)).toMatchObject({ isSuccess: true });
      expect(await missingOf(promoted)).toEqual([]);
      const later = recoveredRows().filter(({ time }) => time > takenAt);
      expect(await missingOf([recovered.at(-1)!])).toHaveLength(1);

      const toNamed = `nestor volume rollback ${CLAIM} recovered`;
      expect(await run.administrator.type(cluster.hosts[0]!, toNamed)).toMatchObject({ isSuccess: true });
      expect(await missingOf([...recovered, ...later])).toEqual(later);
    }));

  it('ends green by the advice of the status, as the model does', async () => {
    expect(prediction).toMatchObject({ members: 3, hasLostRows: true, hasKeptSnapshot: true });
    expect(await run.explaining(() => run.finish())).toMatchObject(prediction);
  });
});
