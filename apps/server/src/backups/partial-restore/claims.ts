import { randomUUID } from 'node:crypto';
import { posix } from 'node:path';
import { type PersistentVolume, type PersistentVolumeClaim, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import { findVolumeProblems } from '#diagnosis';
import {
  type DeepReadonly,
  errorMessage,
  formatBytes,
  ignoring,
  isConditionTrue,
  keyOf,
  pollUntil,
  systemClock,
  UserError,
} from '#machinery';
import { type Deletion } from '#plans';
import { isPodTerminal } from '#pods';
import { type UnclaimedData } from '#servers-api';
import { type ClusterVolume } from '#servers-api/operations';
import { isVolumeOf, volumeAnnotations } from '#volumes';
import {
  chooseYielding,
  newPersistentVolume,
  newReplicatedVolume,
  replicated,
  type ReplicatedVolume,
  replicatedVolumes,
  reservedBytes,
  storageBytes,
} from '#volumes/replicated';
import { commandToStop, deletePodsAtOnce } from '../../volumes/objects/claim-users';
import { listClaimUsers } from '../../volumes/objects/claims';
import { checkPoolRoom } from '../../volumes/objects/cluster-volumes';
import { readClaimFacts } from '../../volumes/unclaimed/read-claim-facts';
import { findUnclaimedData } from '../../volumes/unclaimed/unclaimed-data';
import { readBoundVolume, readReservation } from '../../volumes/objects/bound-volumes';
import { listPools, listReplicatedVolumes } from '../../volumes/objects/list-objects';
import { pollingForPool } from '../restored-volumes';
import { type BackupContents, findSaved, type SavedVolume, savedVolumeOf } from './backup-contents';
import { type Machine, type RestoreMachines } from './machines';
import { NAMESPACES } from './object-rules';
import { type ClaimName, type Part, type Step } from './plan';

/** On a restored PersistentVolume: the backup, the original volume, the claim and the machine. A repeated run finds its volume by it. */
const sourceAnnotation = 'backup.nestor.dev/restored-from';
/** Includes the minute in which the pods of a removed machine are deleted. */
const WAIT_MS = 120_000;

/** Data of the backup that goes to a machine. */
export interface Transfer {
  readonly volume: SavedVolume;
  readonly machine: Machine;
  /** The existing volume whose directory is missing. Without it, the claim gets a new volume. */
  readonly into?: ClusterVolume;
}

export type ClaimStep = Step & { readonly transfer?: Transfer; readonly deletes?: readonly Deletion[] };

/** Restores the data of claims. It never changes files that exist: a claim that is replaced gets a new volume, and its old one is retained. */
export class ClaimRestorer {
  /** What the planned volumes need in each pool. */
  private readonly reserved = new Map<string, number>();
  private unclaimed: readonly UnclaimedData[] | undefined;

  constructor(
    private readonly client: ObjectClient,
    private readonly machines: RestoreMachines,
    private readonly contents: BackupContents,
    private readonly currentVolumes: readonly ClusterVolume[],
  ) {}

  /** Decides what happens to the data of a claim, and changes nothing. Fails with a UserError. */
  async plan(step: Step, part: Part, toNode: string | undefined): Promise<ClaimStep> {
    if (step.action === 'skip') return step;
    const savedName = savedVolumeOf(this.contents, step.saved.object)?.metadata?.name;
    const volume = this.contents.volumes.find(({ name }) => name === savedName);
    if (volume?.bytes === undefined) return this.planWithoutData(step, part);
    const current = await readBoundVolume(this.client, step.existing);
    if ('node' in part && !(await this.hasSameOwner(step, volume, current)))
      return { ...step, action: 'skip', note: 'its namespace has been created anew since; --claim restores it' };
    const withData = (transfer: Transfer): ClaimStep => ({
      ...step,
      transfer,
      note: `${formatBytes(volume.bytes ?? 0)} to ${transfer.machine.name}`,
      problem: volume.flaw,
    });
    const into = this.currentVolumes.find(({ name }) => name === current?.metadata?.name);
    // The loss of one machine is no reason to replace a claim whose data is also, or by now, on others.
    if (
      'node' in part &&
      step.action === 'replace' &&
      into !== undefined &&
      (into.isReplicated || into.node !== part.node)
    )
      return {
        ...step,
        action: 'keep',
        note: `its volume is ${into.isReplicated ? 'replicated' : `on ${into.node}`}; --claim replaces it`,
      };
    // A replicated volume is never filled, because its standbys may have newer data.
    if (into !== undefined && !into.isReplicated && (toNode ?? into.node) === into.node) {
      try {
        const machine = await this.machines.find(into.node);
        if (!machine.volumes.includes(into.name)) return { ...withData({ volume, machine, into }), action: 'fill' };
      } catch (error) {
        if (step.action === 'replace') throw error;
        return { ...step, problem: errorMessage(error) };
      }
    }
    if (step.action === 'keep') {
      const isElsewhere = into !== undefined && (toNode ?? into.node) !== into.node;
      if (!isElsewhere) return step;
      const hasLeftMachine = 'node' in part && (into.isReplicated || into.node !== part.node);
      const advice = hasLeftMachine
        ? `give --claim ${keyOf(step.manifest)} in place of --node, and add --overwrite`
        : 'add --overwrite';
      return { ...step, problem: `its volume is on ${into.node}; ${advice} to replace it` };
    }
    const stranded = step.action === 'replace' ? await checkUnused(this.client, claimName(step), into) : [];
    const home = toNode ?? into?.node ?? volume.node;
    const original = this.originalOf(volume);
    const { machine, yielding } = isReplicated(original)
      ? await this.reservePool(
          [home, ...(toNode === undefined ? this.machines.listServers() : [])],
          original,
          keyOf(step.manifest),
        )
      : { machine: await this.machines.find(home), yielding: [] };
    const planned = withData({ volume, machine });
    const pods = stranded.map(
      (pod) =>
        `; deletes the pod ${pod.metadata?.name} on ${pod.spec?.nodeName}, which ${isPodTerminal(pod) ? 'has ended' : 'cannot run'}`,
    );
    const losses = yielding.map(
      ({ spec }) => `; needs the room of the deleted claim ${spec.claim}, and deletes its data for good`,
    );
    this.unclaimed ??= findUnclaimedData(await readClaimFacts(this.client));
    const later = this.unclaimed.find((data) => data.volume === savedName && data.state === 'deleted');
    const advice = later
      ? `; later data is retained, which nestor volume undelete ${later.claim} brings back instead`
      : '';
    const replaced = step.action === 'replace' ? current?.metadata?.name : undefined;
    const deletes: Deletion[] = yielding.map(({ spec }) => ({
      what: `the retained data of the deleted claim ${spec.claim}`,
    }));
    if (replaced !== undefined)
      deletes.push({
        what: `the present claim ${keyOf(step.manifest)}, whose data stays in its volume`,
        wayBack: `as root on a server, run nestor volume adopt ${replaced}`,
      });
    return { ...planned, deletes, note: [planned.note, ...pods, ...losses, advice].join('') };
  }

  /** The claim keeps its `volumeName`, so it gets no volume that its author could not get. */
  private planWithoutData(step: Step, part: Part): Step {
    const claim: PersistentVolumeClaim = step.saved.object;
    const name = claim.spec?.volumeName;
    const named = name ? findSaved(this.contents, 'core/persistentvolumes', '', name) : undefined;
    const action = step.action === 'replace' ? 'keep' : step.action;
    if (named !== undefined && !isVolumeOf(named, claim))
      return { ...step, action, note: `no data, because it was not bound to the volume ${name} that it names` };
    const problem = name && `the backup has no data of its volume ${name}`;
    if (action === 'create') return { ...step, problem: problem && `${problem}, so the claim waits for that volume` };
    // `--claim` and `--node` ask for the data itself, so they fail without it, also if the claim exists.
    if (step.action !== 'replace' && 'namespace' in part) return { ...step, note: problem };
    return {
      ...step,
      action,
      problem: problem && `${problem}; nestor server backup list shows which backups are complete`,
    };
  }

  /**
   * With `--node`, nobody has named the claims, and a name may belong to another team by now. A restored namespace has a new UID,
   * so a claim also counts if its volume is the saved one, or was restored from that.
   * @param current the volume of the existing claim
   */
  private async hasSameOwner(
    step: Step,
    saved: SavedVolume,
    current?: DeepReadonly<PersistentVolume>,
  ): Promise<boolean> {
    const [, restoredFrom] = current?.metadata?.annotations?.[sourceAnnotation]?.split(' ') ?? [];
    if (current?.metadata?.name === saved.name || restoredFrom === saved.name) return true;
    const { namespace: name } = claimName(step);
    const { metadata } = await this.client.get(resources.namespaces, { namespace: '', name });
    return metadata?.uid === findSaved(this.contents, NAMESPACES, '', name)?.metadata?.uid;
  }

  /**
   * A replicated volume can start on any server.
   * @returns the first that responds and has room, if possible without the room of deleted claims
   * @throws UserError with the first one's reason
   */
  private async reservePool(
    names: readonly string[],
    { spec }: PersistentVolume,
    claim: string,
  ): Promise<{ machine: Machine; yielding: readonly ReplicatedVolume[] }> {
    const [pools, volumes] = await Promise.all([listPools(this.client), listReplicatedVolumes(this.client, true)]);
    const bytes = reservedBytes({ bytes: storageBytes(spec?.capacity?.storage) });
    const candidates = [...new Set(names)].map((name) => {
      const needed = (this.reserved.get(name) ?? 0) + bytes;
      const pool = pools.find(({ metadata }) => metadata?.name === name);
      return { name, needed, yielding: (pool && chooseYielding(pool, needed, volumes)) ?? [] };
    });
    const failures: UserError[] = [];
    for (const { name, needed, yielding } of candidates.sort((a, b) => a.yielding.length - b.yielding.length)) {
      try {
        const machine = await this.machines.find(name);
        await checkPoolRoom(this.client, name, needed);
        this.reserved.set(name, needed);
        return { machine, yielding };
      } catch (error) {
        if (!(error instanceof UserError)) throw error;
        failures.push(error);
      }
    }
    throw new UserError(
      `the claim ${claim} gets no replicated volume: ${failures[0]!.message}. nestor server config set replicatedVolumes=SIZE enlarges the pools`,
      { cause: failures[0] },
    );
  }

  /**
   * Delivers the data in the directory `source`, and deletes the claim if it is to be replaced.
   * @returns the step that is left to do for the claim
   */
  async restore(step: Step, transfer: Transfer, source: string, say: (line: string) => void): Promise<Step> {
    const { machine, into } = transfer;
    if (into !== undefined) {
      await this.machines.deliver(machine, into, source);
      return step;
    }
    const claim = claimName(step);
    const original = this.originalOf(transfer.volume);
    const name = await this.reserveVolume(claim, original, machine);
    // The pool takes the delivered files when their ReplicatedVolume appears.
    const isInPool = this.currentVolumes.some((one) => one.name === name && one.isReplicated);
    if (!machine.volumes.includes(name) && !isInPool)
      await this.machines.deliver(machine, { name, path: posix.join(machine.folder, name) }, source);
    if (isReplicated(original) && !isInPool)
      await this.client.create(
        replicatedVolumes,
        newReplicatedVolume(asReplicated(name, original), { claim: keyOf(step.manifest), primary: machine.name }),
      );
    await this.patchVolume(name, {
      metadata: {
        finalizers: original.metadata?.finalizers,
        annotations: await readReservation(this.client, claim.namespace),
      },
      spec: { claimRef: claim },
    });
    if (step.action === 'replace') await this.deleteClaim(step, name, say);
    const { spec } = step.manifest as PersistentVolumeClaim;
    const manifest: PersistentVolumeClaim = { ...step.manifest, spec: { ...spec, volumeName: name } };
    return { ...step, action: 'create', manifest };
  }

  /** @param step a result of `restore` */
  waitUntilBound(step: Step): Promise<void> {
    const volume = (step.manifest as PersistentVolumeClaim).spec?.volumeName;
    return this.waitFor(
      claimName(step),
      `is not bound to the restored volume ${volume}`,
      (found) => found?.status?.phase === 'Bound' && found.spec?.volumeName === volume,
    );
  }

  /**
   * The pool copies the delivered files of a replicated volume, which can still fail.
   * @param step a result of `restore`
   * @returns why the volume is not usable
   */
  async waitForPool(step: Step, { volume, machine }: Transfer, signal: AbortSignal): Promise<string | undefined> {
    if (!isReplicated(this.originalOf(volume))) return undefined;
    const key = { namespace: '', name: (step.manifest as PersistentVolumeClaim).spec?.volumeName ?? '' };
    let problem: string | undefined;
    const hasEnded = await pollUntil(systemClock, pollingForPool(volume.bytes ?? 0), async () => {
      signal.throwIfAborted();
      const copies = (await this.client.get(replicatedVolumes, key)).status?.copies ?? {};
      if (Object.values(copies).some(({ isWritable }) => isWritable)) return true;
      problem = copies[machine.name]?.error;
      return problem !== undefined;
    });
    return hasEnded ? problem : `the pool of ${machine.name} has not finished copying its files; see nestor status`;
  }

  /**
   * Creates a PersistentVolume with a placeholder `claimRef`, so that no claim binds it before its data has arrived. Reuses the
   * PersistentVolume of an interrupted restore.
   * @returns its name
   */
  private async reserveVolume(claim: ClaimName, original: PersistentVolume, machine: Machine): Promise<string> {
    const source = `${this.contents.createdAt} ${original.metadata?.name} ${claim.namespace}/${claim.name} ${machine.name}`;
    const { items } = await this.client.list(resources.persistentVolumes);
    const earlier = items.find(
      ({ metadata, spec }) =>
        metadata?.annotations?.[sourceAnnotation] === source && spec?.claimRef !== undefined && !spec.claimRef.uid,
    );
    if (earlier?.metadata?.name !== undefined) return earlier.metadata.name;
    const name = `pvc-${randomUUID()}`;
    const onMachine = { key: 'kubernetes.io/hostname', operator: 'In', values: [machine.name] };
    const place = isReplicated(original)
      ? asReplicated(name, original).spec
      : {
          local: { path: posix.join(machine.folder, name) },
          nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onMachine] }] } },
        };
    await this.client.create(resources.persistentVolumes, {
      metadata: {
        name,
        labels: original.metadata?.labels,
        annotations: { ...withoutClaimAnnotations(original), [sourceAnnotation]: source },
      },
      spec: {
        ...original.spec,
        ...place,
        claimRef: { namespace: 'kube-system', name: 'unfinished-restore' },
      },
    });
    return name;
  }

  private async deleteClaim(step: Step, restoredVolume: string, say: (line: string) => void): Promise<void> {
    const claim = claimName(step);
    // Reading the backup may have taken long, so the plan can be outdated.
    const current = await this.readClaim(claim);
    const [uid, old] = [current?.metadata?.uid, current?.spec?.volumeName];
    // A claim without a volume binds the restored one by itself.
    if (old === undefined || old === restoredVolume) return;
    if (uid !== step.existing?.metadata?.uid)
      throw new UserError(
        `the claim ${claim.namespace}/${claim.name} has been created anew since the plan, so it was not replaced`,
      );
    const volume = await readBoundVolume(this.client, current);
    const stranded = await checkUnused(
      this.client,
      claim,
      this.currentVolumes.find(({ name }) => name === volume?.metadata?.name),
    );
    if (volume !== undefined) {
      await this.patchVolume(old, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
      say(`The previous data of ${claim.namespace}/${claim.name} stays in the PersistentVolume ${old}.`);
    }
    await ignoring(this.client.delete(resources.persistentVolumeClaims, claim, { preconditions: { uid } }), 'NotFound');
    // No agent confirms the end of a pod on a lost machine. If it still runs, it writes to the retained volume.
    await deletePodsAtOnce(this.client, stranded);
    await this.waitFor(claim, 'is still being deleted', (found) => found?.metadata?.uid !== uid);
  }

  private originalOf({ name }: SavedVolume): PersistentVolume {
    return findSaved(this.contents, 'core/persistentvolumes', '', name) as PersistentVolume;
  }

  private readClaim(claim: ClaimName): Promise<DeepReadonly<PersistentVolumeClaim> | undefined> {
    return ignoring(this.client.get(resources.persistentVolumeClaims, claim), 'NotFound');
  }

  private async waitFor(
    claim: ClaimName,
    problem: string,
    isDone: (found?: DeepReadonly<PersistentVolumeClaim>) => boolean,
  ): Promise<void> {
    const polling = { timeoutMs: WAIT_MS, intervalMs: 100 };
    if (!(await pollUntil(systemClock, polling, async () => isDone(await this.readClaim(claim)))))
      throw new UserError(
        `the claim ${claim.name} ${problem} after ${WAIT_MS / 1000} s; see kubectl describe pvc -n ${claim.namespace} ${claim.name}`,
      );
  }

  private async patchVolume(name: string, patch: PersistentVolume): Promise<void> {
    await this.client.patch(resources.persistentVolumes, { namespace: '', name }, 'merge', patch);
  }
}

/**
 * Pods that are not scheduled, or whose machine was removed, do not keep a claim from being deleted.
 * @param volume the claim's current one
 * @returns the pods that have to be deleted with the claim: those that have ended, and those of a replicated claim whose node is not ready or whose primary is lost
 * @throws UserError if another pod uses the claim
 */
export async function checkUnused(
  client: ObjectClient,
  { namespace, name }: ClaimName,
  volume: ClusterVolume | undefined,
): Promise<DeepReadonly<Pod>[]> {
  const pods = await listClaimUsers(client, { namespace, name });
  const nodes = new Map((await client.list(resources.nodes)).items.map((node) => [node.metadata?.name, node]));
  const users = pods.filter(({ spec }) => nodes.has(spec?.nodeName));
  const isReady = (node = ''): boolean => isConditionTrue(nodes.get(node)?.status, 'Ready');
  const object = (await listReplicatedVolumes(client)).find(({ metadata }) => metadata.name === volume?.name);
  // Only the problem's `reason` is used here, and it does not depend on the recovery ID.
  const surroundings = { isReady, now: systemClock.now(), lineage: undefined };
  const isLost = object && findVolumeProblems(object, surroundings)[0]?.reason === 'PrimaryLost';
  const user = users
    .filter((pod) => !isPodTerminal(pod))
    .find(({ spec }) => object === undefined || (!isLost && isReady(spec?.nodeName)));
  if (user === undefined) return users;
  throw new UserError(
    `the pod ${user.metadata?.name} uses the claim ${namespace}/${name}; restore a copy with --as, or first run: ${commandToStop(user)}`,
  );
}

function isReplicated({ spec }: PersistentVolume): boolean {
  return spec?.csi?.driver === replicated.driver;
}

function asReplicated(name: string, { spec }: PersistentVolume): DeepReadonly<PersistentVolume> {
  return newPersistentVolume(name, spec, spec?.csi?.volumeAttributes);
}

/** Leaves out what concerns the volume's former claim, such as the record of an unfinished adoption. */
function withoutClaimAnnotations({ metadata }: PersistentVolume): Record<string, string> {
  const isOfClaim = (name: string): boolean =>
    name.startsWith('volumes.nestor.dev/') || name === volumeAnnotations.boundByController;
  return Object.fromEntries(Object.entries(metadata?.annotations ?? {}).filter(([name]) => !isOfClaim(name)));
}

function claimName({ manifest: { metadata } }: Step): ClaimName {
  return { namespace: metadata?.namespace ?? '', name: metadata?.name ?? '' };
}
