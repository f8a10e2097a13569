import { resources } from '#api';
import { type AdministratorOptions, asAdministrator } from '#cluster';
import { durationMs, formatTime, groupBy, ignoring, objectKey, systemClock } from '#machinery';
import { alignColumns, type OutputOptions, printJson, terminalText, UserError } from '#terminal';
import { parseSnapshot, replicated, type ReplicatedVolume, replicatedVolumes } from '#volumes/replicated';
import { findClaim, findVolume, readClaim, waitUntil } from '../../../server';
import { parseClaim } from '../options/claim-name';

interface Snapshot {
  readonly name: string;
  readonly time: string;
  /** `kept`: it has writes that a failover has left behind. */
  readonly kind: 'history' | 'kept';
  readonly nodes: readonly string[];
}

const WAIT_MS = 60_000;

/** `nestor volume snapshots`. */
export async function listSnapshots(claim: string, options: AdministratorOptions & OutputOptions): Promise<void> {
  const all = snapshotsOf(
    (await asAdministrator(options, (client) => readClaim(client, parseClaim(claim, 'default')))).volume,
  );
  if (options.output === 'json') return printJson(all);
  if (all.length === 0)
    return console.log(`${claim} has no snapshots. Each hour's last state becomes one when that hour is over.`);
  const rows = all.map(({ name, time, kind, nodes }) => [name, time, kind, nodes.join(', ')]);
  console.log(alignColumns([['SNAPSHOT', 'TIME', 'KIND', 'SERVERS'], ...rows]));
}

/** `nestor volume restore`. */
export function restoreSnapshot(
  name: string,
  wanted: string,
  options: AdministratorOptions & { readonly as: string },
): Promise<void> {
  return asAdministrator(options, async (client) => {
    const { claim, volume } = await readClaim(client, parseClaim(name, 'default'));
    const [original, snapshot] = [objectKey(claim), findSnapshot(volume, wanted)];
    const key = parseClaim(options.as, original.namespace);
    if (key.namespace !== original.namespace)
      throw new UserError(`the new claim must be in the namespace ${original.namespace}`);
    const { accessModes, resources: size, storageClassName } = claim.spec ?? {};
    const copy = {
      metadata: { ...key, annotations: { [replicated.snapshotAnnotation]: snapshot.name } },
      spec: {
        accessModes,
        resources: size,
        storageClassName,
        dataSource: { kind: 'PersistentVolumeClaim', name: original.name },
      },
    };
    const created = await ignoring(client.create(resources.persistentVolumeClaims, copy), 'AlreadyExists');
    if (created === undefined) throw new UserError(`the claim ${options.as} exists; choose another name with --as`);
    const uid = created.metadata?.uid;
    await waitUntil(WAIT_MS, async () => {
      const isBound = (await findClaim(client, key))?.status?.phase === 'Bound';
      if (isBound && (await findVolume(client, `pvc-${uid}`))?.spec.source === undefined) return undefined;
      const fieldSelector = `involvedObject.uid=${uid},reason=ProvisioningFailed`;
      const [failure] = (await client.list(resources.events, { namespace: key.namespace, fieldSelector })).items;
      if (failure === undefined) return `the claim ${options.as} has no data yet; see nestor volume list`;
      await client.delete(resources.persistentVolumeClaims, key, { preconditions: { uid } });
      throw new UserError(`${terminalText(failure.message ?? '')}. Nothing was changed`);
    });
    console.log(`The claim ${key.namespace}/${key.name} has the data of ${snapshot.time}.`);
  });
}

/** `nestor volume delete-snapshot`. */
export function deleteSnapshot(claim: string, name: string, options: AdministratorOptions): Promise<void> {
  return asAdministrator(options, async (client) => {
    const snapshot = findSnapshot((await readClaim(client, parseClaim(claim, 'default'))).volume, name);
    if (snapshot.kind !== 'kept')
      throw new UserError(`${snapshot.name} is an hourly or daily snapshot, which expires by itself`);
    await waitUntil(WAIT_MS, async () => {
      const { volume } = await readClaim(client, parseClaim(claim, 'default'));
      const { discarded = [] } = volume.spec;
      if (!snapshotsOf(volume).some((one) => one.name === name && one.kind === 'kept')) return undefined;
      if (!discarded.includes(name))
        await client.patch(replicatedVolumes, objectKey(volume), 'merge', {
          spec: { discarded: [...discarded, name] },
        });
      return `${snapshot.nodes.join(', ')} has not deleted the snapshot yet; it will when it responds`;
    });
    console.log(`Deleted ${name}.`);
  });
}

/** The oldest is first. */
function snapshotsOf({ status }: ReplicatedVolume): Snapshot[] {
  const found = (['kept', 'history'] as const).flatMap((kind) =>
    Object.entries(status.copies).flatMap(([node, copy]) => (copy[kind] ?? []).map((name) => ({ name, kind, node }))),
  );
  return [...groupBy(found, ({ name }) => name)]
    .map(([name, same]) => ({
      name,
      time: formatTime(parseSnapshot(name).time),
      kind: same[0]!.kind,
      nodes: same.map(({ node }) => node),
    }))
    .sort((a, b) => a.time.localeCompare(b.time));
}

function findSnapshot(volume: ReplicatedVolume, nameOrAge: string): Snapshot {
  const ageMs = durationMs(nameOrAge);
  const found = snapshotsOf(volume).findLast(({ name, kind, time }) =>
    ageMs === undefined ? name === nameOrAge : kind === 'history' && Date.parse(time) <= systemClock.now() - ageMs,
  );
  if (found !== undefined) return found;
  const { claim } = volume.spec;
  throw new UserError(
    `${claim} has no snapshot ${ageMs === undefined ? nameOrAge : `that is ${nameOrAge} old`}; see nestor volume snapshots ${claim}`,
  );
}
