import { type PersistentVolume, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type AdministratorOptions,
  asAdministrator,
  isLocalCluster,
  isServerDirectory,
  readKnownServers,
  readServerIdentity,
  serverDirectory,
} from '#cluster';
import { type DeepReadonly, errorMessage, formatKey, ignoring, type ObjectKey, objectKey } from '#machinery';
import { terminalText, UserError } from '#terminal';
import { claimNameOf, volumeAnnotations } from '#volumes';
import {
  newPersistentVolume,
  newReplicatedVolume,
  replicated,
  type ReplicatedVolume,
  replicatedVolumes,
  reservedBytes,
} from '#volumes/replicated';
import { askServer, checkPoolRoom, localVolumeOf } from '../../../server';
import { parseClaim } from '../options/claim-name';
import { type Claim, findClaim, findVolume, readReadiness, waitUntil } from './cluster-volumes';

type MigrateOptions = AdministratorOptions & { readonly class: string; readonly size?: string };

/** What is left to do. It is an annotation of the new PersistentVolume, so that a killed command can be repeated without the old claim. */
interface Migration {
  readonly oldClaimUid: string;
  readonly claim: Claim;
  readonly volume: ReplicatedVolume;
}

const migrationAnnotation = 'volumes.nestor.dev/migration';
const WAIT_MS = 60_000;

/**
 * `nestor volume migrate`. The class of a claim cannot change, so the claim is created anew. The copy begins when the old claim is gone,
 * because only then no pod can write to its files. They stay as they are.
 */
export function migrateClaim(text: string, options: MigrateOptions): Promise<void> {
  const key = parseClaim(text, 'default');
  return asAdministrator(options, async (client) => {
    const { items } = await client.list(resources.persistentVolumes);
    const begun = items.find(
      ({ metadata, spec }) =>
        metadata?.annotations?.[migrationAnnotation] &&
        spec?.claimRef?.namespace === key.namespace &&
        spec.claimRef.name === key.name,
    );
    const record = begun?.metadata?.annotations?.[migrationAnnotation];
    const migration =
      record === undefined ? await begin(client, key, items, options) : (JSON.parse(record) as Migration);
    await replaceClaim(client, key, migration);
    const { metadata, spec } = migration.volume;
    const request = { spec: { resources: { requests: { storage: options.size } } } };
    if (record !== undefined && options.size !== undefined) {
      await client.patch(resources.persistentVolumeClaims, key, 'merge', request);
      // The error of the last attempt goes when the server starts the next one.
      await waitUntil(
        WAIT_MS,
        async () => (await findVolume(client, metadata.name))?.status.copies[spec.primary]?.error,
      );
    }
    console.log(`Copying the files on ${spec.primary}`);
    await waitUntil(Infinity, async () => {
      const volume = await findVolume(client, metadata.name);
      const error = volume?.status.copies[spec.primary]?.error;
      if (error === undefined && (await readReadiness(client))(spec.primary)) return volume?.spec.source && 'copying';
      throw new UserError(
        `${terminalText(error ?? `${spec.primary} is not ready`)}\nThe old files are unchanged, pods wait, and the server tries again. If the claim is too small, run this command with a larger --size.`,
      );
    });
    await client.patch(resources.persistentVolumes, objectKey(migration.volume), 'merge', {
      metadata: { annotations: { [migrationAnnotation]: null } },
    });
    const old = spec.source?.localVolume;
    console.log(`${spec.claim} is replicated now. Its old files stay until you run:
  kubectl patch pv ${old} -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'`);
  });
}

/** Checks everything, and then creates the new PersistentVolume. @throws UserError */
async function begin(
  client: ObjectClient,
  key: ObjectKey,
  volumes: readonly DeepReadonly<PersistentVolume>[],
  options: MigrateOptions,
): Promise<Migration> {
  const name = formatKey(key.namespace, key.name);
  const old = await findClaim(client, key);
  if (old === undefined) throw new UserError(`there is no claim ${name}`);
  const bound = volumes.find(
    ({ metadata, spec }) => metadata?.name === old.spec?.volumeName && spec?.claimRef?.uid === old.metadata?.uid,
  );
  if (bound?.spec?.csi?.driver === replicated.driver) throw new UserError(`the claim ${name} is replicated already`);
  const local = bound && localVolumeOf(bound);
  if (local === undefined) throw new UserError(`the claim ${name} is not bound to a volume of local-path`);
  const storageClass = await ignoring(
    client.get(resources.storageClasses, { namespace: '', name: options.class }),
    'NotFound',
  );
  if (storageClass?.provisioner !== replicated.driver)
    throw new UserError(
      `there is no StorageClass ${options.class} for replicated volumes; the setting replicatedVolumes creates one`,
    );
  await checkUnused(client, key);

  const { uid = '', labels, annotations = {}, ownerReferences } = old.metadata ?? {};
  const volumeName = `replicated-${uid}`;
  const size = { storage: options.size ?? old.spec?.resources?.requests?.storage ?? '0' };
  const shared = { accessModes: old.spec?.accessModes, storageClassName: options.class };
  const ofBinder: readonly string[] = Object.values(volumeAnnotations);
  const own = Object.fromEntries(Object.entries(annotations).filter(([annotation]) => !ofBinder.includes(annotation)));
  const claim = {
    metadata: { ...key, labels, annotations: own, ownerReferences },
    spec: { ...shared, resources: { requests: size }, volumeName },
  };
  const persistentVolumeReclaimPolicy = bound?.spec?.persistentVolumeReclaimPolicy;
  const persistent = newPersistentVolume(
    volumeName,
    { ...shared, capacity: size, claimRef: key, persistentVolumeReclaimPolicy },
    storageClass.parameters,
  );
  let volume: ReplicatedVolume;
  try {
    volume = newReplicatedVolume(persistent, { claim: name, primary: local.node, source: { localVolume: local.name } });
  } catch (cause) {
    throw new UserError(
      `cannot create a volume of ${size.storage} in the class ${options.class}: ${errorMessage(cause)}`,
      { cause },
    );
  }
  if (!(await readReadiness(client))(local.node))
    throw new UserError(`the files are on ${local.node}, which is not ready`);
  await checkPoolRoom(client, local.node, reservedBytes(volume.spec));
  await checkSize(options, volume);
  const migration = { oldClaimUid: uid, claim, volume };
  const metadata = {
    ...persistent.metadata,
    annotations: { ...persistent.metadata?.annotations, [migrationAnnotation]: JSON.stringify(migration) },
  };
  await client.create(resources.persistentVolumes, { ...persistent, metadata });
  return migration;
}

async function replaceClaim(
  client: ObjectClient,
  key: ObjectKey,
  { oldClaimUid: uid, claim, volume }: Migration,
): Promise<void> {
  const isOld = async (): Promise<boolean> => (await findClaim(client, key))?.metadata?.uid === uid;
  if (await isOld()) {
    await checkUnused(client, key);
    const retain = { spec: { persistentVolumeReclaimPolicy: 'Retain' } };
    await client.patch(
      resources.persistentVolumes,
      { namespace: '', name: volume.spec.source?.localVolume ?? '' },
      'merge',
      retain,
    );
    await ignoring(client.delete(resources.persistentVolumeClaims, key, { preconditions: { uid } }), 'NotFound');
    await waitUntil(WAIT_MS, async () =>
      (await isOld()) ? 'the old claim is still in use; stop its pods, and run this command again' : undefined,
    );
  }
  await ignoring(client.create(replicatedVolumes, volume), 'AlreadyExists');
  await waitUntil(WAIT_MS, async () => {
    const found = await findClaim(client, key);
    if (found?.status?.phase === 'Bound' && found.spec?.volumeName === volume.metadata.name) return undefined;
    // A ResourceQuota counts the old claim for a moment longer.
    const refusal = found
      ? undefined
      : await client.create(resources.persistentVolumeClaims, claim).then(() => undefined, errorMessage);
    return `${refusal ?? `the claim is not bound to ${volume.metadata.name}`}; correct that, and run this command again`;
  });
}

/** Only a server can ask another for the size of files. From elsewhere, a claim that is too small fails during the copy. */
async function checkSize(options: AdministratorOptions, { spec }: ReplicatedVolume): Promise<void> {
  if (!isLocalCluster(options) || !isServerDirectory(options.dataDir)) return;
  const directory = serverDirectory(options.dataDir);
  const { address = '' } =
    readKnownServers(directory, readServerIdentity(directory)).find(({ name }) => name === spec.primary) ?? {};
  const needed = await askServer<number>(directory, address, 'volumes/measure', spec.source, {
    timeoutMs: 10 * WAIT_MS,
  });
  if (needed > spec.bytes)
    throw new UserError(`its files need --size ${Math.ceil(needed / 2 ** 20)}Mi or more. Nothing was changed`);
}

async function checkUnused(client: ObjectClient, { namespace, name }: ObjectKey): Promise<void> {
  const { items } = await client.list(resources.pods, { namespace });
  const user = items.find((pod) => pod.spec?.volumes?.some((volume) => claimNameOf(pod, volume) === name));
  if (user !== undefined)
    throw new UserError(`the pod ${user.metadata?.name} uses the claim; scale its workload to 0, or delete it`);
}
