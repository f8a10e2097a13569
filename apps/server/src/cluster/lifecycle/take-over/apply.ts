import { mkdir, rename, rm } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { type PersistentVolume, type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { asAdministrator, readServerIdentity, serverDirectory, type ServerDirectory, volumeFolders } from '#cluster';
import { exists, removeDirectory, syncFileSystem, writeFileAtomically } from '#host';
import {
  ApiError,
  type DeepReadonly,
  ignoring,
  keyOf,
  type KubernetesObject,
  objectKey,
  pollUntil,
  systemClock,
  terminalText,
  UserError,
} from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { findLocalVolumes, volumeRecord } from '#snapshot';
import { type Dialog } from '#terminal';
import { localPath } from '#volumes';
import { replicatedVolumes, volumePools } from '#volumes/replicated';
import { heldFolder, pollingForPool } from '../../../backups/restored-volumes';
import { journalFile, readJournal, type TakeOverJournal } from '../../../backups/unfinished-restore';
import { deletePodsAtOnce, podManifestOf } from '../../../volumes/objects/claim-users';
import { localVolumeOf } from '../../../volumes/objects/cluster-volumes';
import { listReplicatedVolumes } from '../../../volumes/objects/list-objects';
import { withSetupLock } from '../setup/removal';
import { collectTakeOver } from './collect';
import { changeOfVolume, planTakeOver, type TakeOverFacts, type TakeOverPlan } from './plan';
import { releasePods } from './release-pods';
import { adviseOnWebhooks, despiteLostWebhooks } from './webhooks';

/** After a restore, goes on without the machines of the backup that have not joined. */
export function takeOverMachines(dialog: Dialog, options: PlanFlags & { readonly dataDir: string }): Promise<void> {
  const directory = serverDirectory(options.dataDir);
  return asAdministrator({ dataDir: directory.root }, (client) =>
    runPlan(dialog, options, {
      collect: () => collectTakeOver(directory, client),
      plan: planTakeOver,
      apply: (plan, facts) => withSetupLock(directory, () => applyTakeOver(dialog, directory, client, plan, facts)),
    }),
  ).catch(adviseOnWebhooks);
}

/**
 * Each step can be repeated. The data is on this server before an object says so, and before a pod can be scheduled here.
 * @throws UserError after all other steps, if a pod or a replicated volume is missing
 */
export async function applyTakeOver(
  dialog: Dialog,
  directory: ServerDirectory,
  client: ObjectClient,
  plan: TakeOverPlan,
  facts: TakeOverFacts,
): Promise<void> {
  const { self } = facts;
  const { lost } = plan;
  dialog.say(`Taking over from ${lost.join(', ')}`);
  const journal = await writeJournal(directory, plan, facts);
  await moveData(directory, self, plan, journal);
  const restoredAt = Date.parse(readServerIdentity(directory).recoveries?.[0]?.time ?? '');
  const uncordon = async (): Promise<void> => {
    if (plan.uncordons)
      await client.patch(resources.nodes, { namespace: '', name: self }, 'merge', { spec: { unschedulable: null } });
  };
  const podFailures = new Set<string>();
  const changeObjects = async (): Promise<void> => {
    for (const volume of journal.volumes) await replaceVolume(client, volume, lost);
    await movePrimaries(client, self, plan);
    await uncordon();
    for (const name of lost) await deleteMachine(client, name, restoredAt);
    for (const pod of journal.pods) await createPod(client, pod, podFailures);
  };
  await despiteLostWebhooks(dialog, changeObjects, () => uncordon().then(() => releasePods(client, lost)));
  for (const name of lost) await removeDirectory(join(heldFolder(directory), name));
  await rm(journalFile(directory));
  const failures = [...podFailures, ...(await waitForPool(dialog, client, plan, facts))];
  const outcome = `${self} has taken over from ${lost.join(', ')}`;
  if (failures.length > 0) throw new UserError(`${outcome}, but:\n  ${failures.map(terminalText).join('\n  ')}`);
  dialog.say(`${outcome}.`);
}

/** A pod that the API refuses must not keep the others from starting, so this only adds it to `failures`. */
async function createPod(
  client: ObjectClient,
  pod: TakeOverJournal['pods'][number],
  failures: Set<string>,
): Promise<void> {
  await ignoring(client.create(resources.pods, pod), 'AlreadyExists').catch((error: unknown) => {
    if (!(error instanceof ApiError) || error.code >= 500) throw error;
    failures.add(`the pod ${keyOf(pod)} cannot be created again: ${error.message}; create it from your own manifest`);
  });
}

async function writeJournal(
  directory: ServerDirectory,
  { lost, local, barePods }: TakeOverPlan,
  { self, objects }: TakeOverFacts,
): Promise<TakeOverJournal> {
  const own = objects.nodes.find(({ metadata }) => metadata?.name === self)?.metadata;
  const folder = own?.annotations?.[localPath.directory];
  if (folder === undefined && local.length > 0)
    throw new UserError(`the Node ${self} has no directory for volumes; see nestor status`);
  const onSelf = { key: 'kubernetes.io/hostname', operator: 'In', values: [self] };
  const volumes = objects.persistentVolumes
    .filter((volume) => local.includes(objectKey(volume).name))
    .map(({ metadata: { name = '', labels, annotations, finalizers } = {}, spec }) => ({
      metadata: { name, labels, annotations, finalizers },
      spec: {
        ...spec,
        local: { path: posix.join(folder!, name) },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onSelf] }] } },
      },
    }));
  const pods = objects.pods.filter((pod) => barePods.includes(keyOf(pod))).map(podManifestOf);
  const earlier = await readJournal(directory);
  const journal = { lost, volumes: [...earlier.volumes, ...volumes], pods: [...earlier.pods, ...pods] };
  await writeFileAtomically(journalFile(directory), JSON.stringify(journal));
  return journal;
}

/** Also moves data that has no PersistentVolume, which `nestor status` then reports. */
async function moveData(
  directory: ServerDirectory,
  self: string,
  { lost, replicated }: TakeOverPlan,
  { volumes }: TakeOverJournal,
): Promise<void> {
  const own = join(directory.nodes, self);
  for (const folder of volumeFolders) await mkdir(join(own, folder), { recursive: true, mode: 0o750 });
  for (const held of await findLocalVolumes({ nodes: heldFolder(directory) })) {
    const { name } = held;
    if (!lost.includes(held.node) || !(await exists(held.directory))) continue;
    const path = volumes.find(({ metadata }) => metadata?.name === name)?.spec?.local?.path ?? held.path;
    // The pool takes the files of a replicated volume from the folder of local volumes.
    if (!replicated.includes(name))
      await writeFileAtomically(join(own, 'volume-records', name), volumeRecord({ name, path }));
    await rename(held.directory, join(own, 'local-volumes', name));
  }
  await syncFileSystem(own);
}

/** The node affinity of a PersistentVolume cannot change. Its claim is `Lost` for a moment, and then binds the new object. */
async function replaceVolume(
  client: ObjectClient,
  volume: DeepReadonly<PersistentVolume>,
  lost: readonly string[],
): Promise<void> {
  const key = objectKey(volume);
  const isOld = async (): Promise<boolean> => {
    const current = await ignoring(client.get(resources.persistentVolumes, key), 'NotFound');
    return current !== undefined && lost.includes(localVolumeOf(current)?.node ?? '');
  };
  if (await isOld()) {
    await ignoring(client.delete(resources.persistentVolumes, key), 'NotFound');
    const patch = { metadata: { finalizers: null } };
    await ignoring(client.patch(resources.persistentVolumes, key, 'merge', patch), 'NotFound');
  }
  await ignoring(client.create(resources.persistentVolumes, volume), 'AlreadyExists');
  if (await isOld()) throw new UserError(`the PersistentVolume ${key.name} was not replaced; run the command again`);
}

async function movePrimaries(client: ObjectClient, self: string, plan: TakeOverPlan): Promise<void> {
  const copies = Object.fromEntries(plan.lost.map((node) => [node, null]));
  for (const volume of await listReplicatedVolumes(client, true)) {
    const change = changeOfVolume(volume, self, plan);
    if (change === undefined) continue;
    const spec = Object.fromEntries(Object.entries(change).map(([field, value]) => [field, value ?? null]));
    await ignoring(
      client.patch(replicatedVolumes, objectKey(volume), 'merge', { spec, status: { copies } }),
      'NotFound',
    );
  }
}

/** The Node goes first, so that the scheduler does not put the replacements of its pods on it. */
async function deleteMachine(client: ObjectClient, name: string, restoredAt: number): Promise<void> {
  for (const resource of [resources.nodes, resources.csiNodes, volumePools] as Resource<KubernetesObject>[])
    await ignoring(client.delete(resource, { namespace: '', name }), 'NotFound');
  await ignoring(client.delete(resources.leases, { namespace: 'kube-node-lease', name }), 'NotFound');
  for (const lease of (await client.list(resources.leases, { namespace: 'kube-system' })).items) {
    // Leader election appends a UUID to the host name. A machine that runs may have the host name of a lost one.
    const { holderIdentity = '', renewTime = '' } = lease.spec ?? {};
    if (holderIdentity.split('_')[0] !== name || Date.parse(renewTime) >= restoredAt) continue;
    // A controller on this server may be acquiring the Lease right now. The precondition keeps the deletion from undoing that.
    const preconditions = { resourceVersion: lease.metadata?.resourceVersion };
    await ignoring(client.delete(resources.leases, objectKey(lease), { preconditions }), 'NotFound', 'Conflict');
  }
  await deletePodsAtOnce(client, (await client.list(resources.pods, { fieldSelector: `spec.nodeName=${name}` })).items);
}

/** @returns a sentence for each volume that has not arrived */
async function waitForPool(
  { say }: Dialog,
  client: ObjectClient,
  { replicated }: TakeOverPlan,
  { self, sizes }: TakeOverFacts,
): Promise<string[]> {
  if (replicated.length === 0) return [];
  say('  waiting for: the replicated volumes');
  const bytes = replicated.reduce((sum, name) => sum + sizes.get(name)!, 0);
  const listWaiting = async () =>
    (await listReplicatedVolumes(client)).filter(
      ({ metadata, status }) => replicated.includes(metadata.name) && !status.copies[self]?.isWritable,
    );
  await pollUntil(systemClock, pollingForPool(bytes), async () => (await listWaiting()).length === 0);
  return (await listWaiting()).map(({ spec, status }) => {
    const reason = status.copies[self]?.error ?? 'its files are still being copied';
    return `the volume of ${spec.claim} is not in the pool: ${reason}; see nestor status`;
  });
}
