// Docker starts a stopped container again, with the files that it has written. Here each start is a new container, so the runtime saves
// the files of the old one under a name that says which container inherits them.
import { createHash } from 'node:crypto';
import { Inject, Injectable } from '@nestjs/common';
import { type Clock, compareText, pollUntil } from '#machinery';
import { addressKeyAnnotation, isPodTerminal, leaveFilesAnnotation, restartAnnotation } from '#pods';
import { type ContainerRuntime, type ContainerStatus } from '#runtime';
import { type Logger } from '#telemetry';
import { NodePods } from '../node/node-pods';
import { containersOf, type PodContainer, type PodObject, uidOf } from '../pod-model/pod-containers';
import { CLOCK, LOGGER, RUNTIME } from '../tokens';

type ContainerSpec = Pick<PodContainer['spec'], 'name' | 'image'>;

/** How long files wait for an heir, as after an interrupted `compose start`. A pod whose files cannot be saved waits as long for its removal. */
const PATIENCE_MS = 600_000;
/** How long a replica waits for the others, which their controller creates one after another. */
const SIBLING_WAIT = { timeoutMs: 3000, intervalMs: 20 };

/** Passes the files of stopped containers to their successors, and removes the files that nobody inherits. */
@Injectable()
export class InheritedFiles {
  /** False while it is known that the runtime has no saved files, so that the start of a container need not ask it. */
  private mayHaveFiles = true;
  private saveCount = 0;
  /** By the UID of a deleted pod. */
  private readonly savings = new Map<string, Promise<void>>();
  private readonly failingSince = new Map<string, number>();
  /** By the name of the files: the UID of the pod that is about to start with them. */
  private readonly reservations = new Map<string, string>();
  private unwantedSince = new Map<string, number>();

  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly pods: NodePods,
  ) {}

  /** For a deleted pod that has ended, before its containers are removed. Does nothing without `leaveFilesAnnotation`. */
  async leaveToSuccessor(pod: PodObject): Promise<void> {
    const heir = findSuccessor(pod);
    if (heir === undefined) return;
    const uid = uidOf(pod);
    const saving = this.savings.getOrInsertComputed(uid, async () =>
      this.save(pod, heir, await this.runtime.listContainers(uid)),
    );
    await saving.catch((error: unknown) => {
      this.savings.delete(uid);
      const since = this.failingSince.getOrInsert(uid, this.clock.monotonic());
      if (this.clock.monotonic() - since < PATIENCE_MS) throw error;
      this.logger.error(
        { err: error, pod: uid },
        "cannot save the files of a deleted pod's containers, so they are lost",
      );
    });
  }

  /** For `nestor stop`, before it removes these containers. Only pods that ask for behaviour of Docker keep their files. */
  async keepForResumption(pod: PodObject, containers: readonly ContainerStatus[]): Promise<void> {
    const annotations = pod.metadata?.annotations ?? {};
    if (restartAnnotation in annotations || addressKeyAnnotation in annotations)
      await this.save(pod, uidOf(pod), containers);
  }

  /** The name of the files that the container starts with, if there are any. Rejects while a predecessor's files cannot be saved. */
  async reserve(pod: PodObject, container: ContainerSpec): Promise<string | undefined> {
    if (this.runtime.savedFiles === undefined) return undefined;
    const identities = listIdentities(pod);
    // The API deletes an ended pod at once, so its successor can be here before its own worker has saved anything.
    for (const { current, isDeleted } of this.pods.all())
      if (isDeleted && identities.includes(findSuccessor(current) ?? '')) await this.leaveToSuccessor(current);
    const names = await this.list();
    for (const identity of names.length === 0 ? [] : identities) {
      const left = names.filter((name) => name.startsWith(digestHeir(identity, container)));
      const findOwn = () => left.find((name) => this.reservations.get(name) === uidOf(pod));
      const listFree = () => left.filter((name) => !this.reservations.has(name)).toSorted(compareText);
      const listHeirs = () => this.listHeirs(identity, pod, container);
      const isSettled = () => findOwn() !== undefined || listFree().length === 0;
      await pollUntil(this.clock, SIBLING_WAIT, () => isSettled() || listHeirs().length >= listFree().length);
      if (!isSettled()) this.distribute(listFree(), listHeirs());
      if (findOwn() !== undefined) return findOwn();
    }
    return undefined;
  }

  forget(uid: string): void {
    this.savings.delete(uid);
    this.failingSince.delete(uid);
    for (const [name, holder] of this.reservations) if (holder === uid) this.reservations.delete(name);
  }

  /** Removes the files that no pod of the node has waited for in a while. Call it regularly, once the node knows its pods. */
  async sweep(): Promise<void> {
    const names = await this.list();
    const now = this.clock.monotonic();
    const pods = names.length === 0 ? [] : this.pods.all().filter(({ isDeleted }) => !isDeleted);
    const wanted = pods.flatMap(({ current }) =>
      listUnstarted(current).flatMap((one) => selectInherited(names, current, one)),
    );
    const unwanted = names.filter((name) => !wanted.includes(name));
    this.unwantedSince = new Map(unwanted.map((name) => [name, this.unwantedSince.get(name) ?? now]));
    for (const [name, since] of this.unwantedSince)
      if (now - since >= PATIENCE_MS) await this.runtime.savedFiles?.remove(name);
  }

  /** `pod`, and the other pods with this identity that still wait for the files of this container. */
  private listHeirs(identity: string, pod: PodObject, container: ContainerSpec): PodObject[] {
    const prefix = digestHeir(identity, container);
    const served = [...this.reservations].flatMap(([name, holder]) => (name.startsWith(prefix) ? holder : []));
    const others = this.pods
      .all()
      .flatMap(({ current, isDeleted }) =>
        isDeleted || [uidOf(pod), ...served].includes(uidOf(current)) ? [] : current,
      )
      .filter((one) => listIdentities(one).includes(identity))
      .filter((one) => listUnstarted(one).some((spec) => digestHeir(identity, spec) === prefix));
    return [pod, ...others];
  }

  /** The oldest heir gets the files of the oldest pod, so each replica of `compose exec --index` keeps its own. */
  private distribute(names: readonly string[], heirs: readonly PodObject[]): void {
    const ordered = heirs.toSorted((a, b) => compareText(formatRank(a), formatRank(b)));
    for (const [index, heir] of ordered.slice(0, names.length).entries())
      this.reservations.set(names[index]!, uidOf(heir));
  }

  private async save(pod: PodObject, heir: string, containers: readonly ContainerStatus[]): Promise<void> {
    for (const { spec, kind } of containersOf(pod)) {
      const ended = containers.filter(({ name, state }) => name === spec.name && state === 'exited');
      const [latest] = ended.toSorted((a, b) => b.attempt - a.attempt);
      if (latest === undefined || kind === 'init' || kind === 'ephemeral') continue;
      await this.runtime.savedFiles?.save(
        latest.id,
        `${digestHeir(heir, spec)}-${formatRank(pod)}-${digest(latest.id)}`,
      );
      this.saveCount += 1;
      this.mayHaveFiles = true;
    }
  }

  private async list(): Promise<readonly string[]> {
    if (!this.mayHaveFiles) return [];
    const { saveCount } = this;
    const names = (await this.runtime.savedFiles?.list()) ?? [];
    if (names.length === 0 && saveCount === this.saveCount) this.mayHaveFiles = false;
    return names;
  }
}

/** The identity of the pod that `leaveFilesAnnotation` names. */
function findSuccessor({ metadata }: PodObject): string | undefined {
  const key = metadata?.annotations?.[leaveFilesAnnotation];
  const value = key && metadata.annotations?.[key];
  return value ? JSON.stringify([metadata.namespace, key, value]) : undefined;
}

/** What files can be left to, so that this pod gets them. */
function listIdentities(pod: PodObject): string[] {
  const { namespace, annotations = {} } = pod.metadata ?? {};
  return [uidOf(pod), ...Object.entries(annotations).map((entry) => JSON.stringify([namespace, ...entry]))];
}

function selectInherited(names: readonly string[], pod: PodObject, container: ContainerSpec): string[] {
  if (names.length === 0) return [];
  return listIdentities(pod)
    .map((identity) => digestHeir(identity, container))
    .flatMap((prefix) => names.filter((name) => name.startsWith(prefix)));
}

function listUnstarted(pod: PodObject): ContainerSpec[] {
  const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
  const started = statuses.filter(({ state }) => state?.running ?? state?.terminated).map(({ name }) => name);
  const specs = isPodTerminal(pod) ? [] : containersOf(pod).map(({ spec }) => spec);
  return specs.filter(({ name }) => !started.includes(name));
}

/** Sorts as Compose numbers replicas: by age, and then by the random end of the name. It fits into an image's tag. */
function formatRank({ metadata }: PodObject): string {
  return `${metadata?.creationTimestamp?.replaceAll(/\D/g, '')}-${metadata?.name?.slice(-16)}`;
}

function digestHeir(identity: string, { name, image }: ContainerSpec): string {
  return digest(JSON.stringify([identity, name, image]));
}

function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 24);
}
