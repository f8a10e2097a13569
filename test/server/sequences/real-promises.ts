import { type Problem } from '#diagnosis';
import { eventually } from '../../tools/eventually';
import { BrokenPromise } from '../../standalone/simulation/writes';
import { type Row } from './database';
import { type RealCluster } from './real-cluster';

// The four promises of docs/reference/deleting.md, checked against the rows in PostgreSQL and on the disks.

/** The status tolerates a standby that is a minute behind. */
const STANDBY_AGE_MS = 70_000;
/** A status needs some seconds to show a change. */
const STATUS_DELAY_MS = 30_000;

function describe(rows: readonly Row[]): string {
  const [first, last] = [rows[0]!, rows.at(-1)!].map(({ time }) => new Date(time).toISOString());
  return `${rows.length} rows that ${[...new Set(rows.map(({ host }) => host))].join(', ')} wrote from ${first} to ${last}`;
}

/**
 * Promises 1 and 3. Call it while no command runs, because the ledger learns of an accepted loss when its command ends.
 * @returns the acknowledged rows that the database lacks, or undefined if it does not respond
 */
export async function checkVisible(cluster: RealCluster): Promise<Row[] | undefined> {
  const { database, ledger } = cluster;
  // A query to a machine that is cut off would hang, and so prolong the pause.
  const host = cluster.serving.find((one) => one === cluster.primary);
  const [acknowledged, askedAt] = [database.acknowledged(), Date.now()];
  const visible = host === undefined ? undefined : await database.visible(host);
  if (visible === undefined) return undefined;
  const missing = acknowledged.filter(({ id }) => !visible.has(id));
  // A failover may have happened since the last survey.
  if (!missing.every((row) => ledger.mayBeMissing(row))) await cluster.survey();
  const unasked = missing.filter((row) => !ledger.mayBeMissing(row));
  if (unasked.length > 0)
    throw new BrokenPromise(1, `the database lacks ${describe(unasked)}, and nobody has accepted that`);
  ledger.noteVisible(visible, askedAt);
  return missing;
}

/** Promise 2. Checks nothing while a disk cannot be read. @param missing the rows that the database lacks */
export async function checkDisks(cluster: RealCluster, missing: readonly Row[]): Promise<void> {
  const { database, ledger, hosts, machines, usable } = cluster;
  const due = missing.filter((row) => !ledger.isReleased(row));
  if (due.length === 0 || !hosts.every(machines.isOn) || usable.some((host) => !cluster.serving.includes(host))) return;
  // The rows may move from one subvolume to another during a search.
  await eventually(async () => {
    const disks = await Promise.all(hosts.map((host) => database.onDisk(host)));
    const gone = due.filter(({ id }) => !disks.some((disk) => disk.has(id)));
    if (gone.length > 0) throw new BrokenPromise(2, `no disk has ${describe(gone)}, and no command has named them`);
  });
}

/** Promise 4. Resolves with the problems that the status on the host prints. */
export function checkStatus(cluster: RealCluster, host: string, missing: readonly Row[]): Promise<readonly Problem[]> {
  return eventually(async () => {
    const { causes: problems = [], servers } = await cluster.lab.status(host);
    const flaw =
      problems.length === 0
        ? await findFlaw(
            cluster,
            servers.map(({ name }) => name),
            missing,
          )
        : undefined;
    if (flaw !== undefined) throw new BrokenPromise(4, `the status is green, but ${flaw}`);
    return problems;
  }, STATUS_DELAY_MS);
}

export function hasKeptSnapshot({ machines }: RealCluster, host: string): boolean {
  return Object.values(machines.records(host)).some(({ kept }) => kept.length > 0);
}

async function findFlaw(
  cluster: RealCluster,
  members: readonly string[],
  missing: readonly Row[],
): Promise<string | undefined> {
  const { database, ledger, volume } = cluster;
  const unnoticed = missing.filter((row) => ledger.isUnnoticed(row));
  if (unnoticed.length > 0) return `a failover has lost ${describe(unnoticed)}`;
  const keeper = members.find((host) => hasKeptSnapshot(cluster, host));
  if (keeper !== undefined) return `${keeper} has kept a snapshot aside`;
  const lost = new Set(missing.map(({ id }) => id));
  const due = database.acknowledged().findLast(({ id, time }) => !lost.has(id) && time < Date.now() - STANDBY_AGE_MS);
  if (volume === undefined || due === undefined) return undefined;
  const disks = await Promise.all(members.map((host) => database.onDisk(host)));
  const copies = disks.filter((disk) => disk.has(due.id)).length;
  return copies > volume.spec.policy.standbys ? undefined : `only ${copies} servers have ${describe([due])}`;
}
