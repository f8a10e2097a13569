import { Inject, Injectable } from '@nestjs/common';
import { type PersistentVolume, type PersistentVolumeClaim, resources } from '#api';
import { type ControllerDependencies } from '#controller';
import { type DeepReadonly, hasReason, keyOf, parseKey, objectKey } from '#machinery';
import { volumeAnnotations, volumeBoundTo, isReachableFrom } from '#volumes';
import { AssumeCache } from './assume-cache';
import { type Snapshot } from './framework';
import { type PodInfo } from './pod-info';
import { DEPENDENCIES } from './tokens';
import { type Claim, claimsOf, isBound, type VolumePlan, volumePlanner } from './volume-plan';

/** Runs a write after the previous one has succeeded. */
type InOrder = <T>(write: () => Promise<T>) => Promise<T>;

interface Wait {
  readonly node: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

const { selectedNode } = volumeAnnotations;

export class BindingCancelled extends Error {
  override readonly name = 'BindingCancelled';
}

/** Makes volumes available on the nodes that are chosen for pods. */
@Injectable()
export class VolumeBinder {
  /** Include the reservations of scheduled pods. */
  readonly claims: AssumeCache<PersistentVolumeClaim>;
  readonly volumes: AssumeCache<PersistentVolume>;
  /** By UID of the pod. */
  private readonly running = new Map<
    string,
    { readonly cancellation: AbortController; readonly done: Promise<void> }
  >();

  constructor(
    @Inject(DEPENDENCIES) private readonly deps: Pick<ControllerDependencies, 'client' | 'informers' | 'clock'>,
  ) {
    this.claims = new AssumeCache(deps.informers.informer(resources.persistentVolumeClaims));
    this.volumes = new AssumeCache(deps.informers.informer(resources.persistentVolumes));
  }

  /**
   * Reserves existing volumes for the claims of a pod, and requests new ones. Returns undefined if all claims are bound already. Otherwise the promise
   * resolves when the volume controller has bound them. It rejects if that fails or takes longer than `timeoutMs`, and with `BindingCancelled` after
   * `cancel` or `stop`. What was written stays, and the next attempt continues with it.
   */
  bind(pod: PodInfo, { volumes, byName }: Snapshot, nodeName: string, timeoutMs: number): Promise<void> | undefined {
    const claims = claimsOf(pod, volumes);
    if (claims.every(({ claim }) => isBound(claim))) return undefined;
    const plan = volumePlanner(claims, volumes)(byName.get(nodeName)?.node ?? {});
    // Filters have found a plan in the same snapshot.
    if (!('bindings' in plan)) return Promise.reject(new Error(plan.join(', ')));
    const cancellation = new AbortController();
    const { signal } = cancellation;
    const done = this.carryOut(plan, { node: nodeName, timeoutMs, signal }).finally(() => this.running.delete(pod.uid));
    this.running.set(pod.uid, { cancellation, done });
    return done;
  }

  /** Ends the wait for the volumes of a pod, if there is one. */
  cancel(uid: string): void {
    this.running.get(uid)?.cancellation.abort();
  }

  async stop(): Promise<void> {
    const running = [...this.running.values()];
    for (const { cancellation } of running) cancellation.abort();
    await Promise.allSettled(running.map(({ done }) => done));
  }

  private async carryOut({ bindings, provisions }: VolumePlan, wait: Wait): Promise<void> {
    let last: Promise<unknown> = Promise.resolve();
    const inOrder = <T>(write: () => Promise<T>): Promise<T> => {
      const result = last.then(write);
      last = result;
      return result;
    };
    // All are assumed before the next pod is scheduled. They are written one after the other, until one fails.
    const reserved = bindings.map(({ volume, claim }) => this.reserve(volume, claim, inOrder));
    const selected = provisions.map((claim) => this.selectNode(claim, wait.node, inOrder));
    const [, saved] = await Promise.all([Promise.all(reserved), Promise.all(selected)]);
    const written = new Map(bindings.map(({ claim }) => [keyOf(claim), 0]));
    for (const claim of saved) written.set(keyOf(claim), Number(claim.metadata?.resourceVersion ?? 0));
    await this.bound(written, wait);
    for (const claim of provisions) await this.checkReachable(claim, wait.node);
  }

  /** The selected node is only a preference: a provisioner may create the volume elsewhere. */
  private async checkReachable(claim: Claim, nodeName: string): Promise<void> {
    const { client, informers } = this.deps;
    const { namespace, name: claimName } = objectKey(claim);
    const name =
      informers.informer(resources.persistentVolumeClaims).lister.get(namespace, claimName)?.spec?.volumeName ?? '';
    const volume =
      informers.informer(resources.persistentVolumes).lister.get('', name) ??
      (await client.get(resources.persistentVolumes, { namespace: '', name }));
    if (!isReachableFrom(volume, informers.informer(resources.nodes).lister.get('', nodeName) ?? {}))
      throw new Error(`pv "${name}" node affinity doesn't match node "${nodeName}": no matching NodeSelectorTerms`);
  }

  /** The update is conditional: if another claim got the volume, it ends in a conflict. */
  private async reserve(volume: DeepReadonly<PersistentVolume>, claim: Claim, inOrder: InOrder): Promise<void> {
    const reserved = volumeBoundTo(volume, claim);
    const write = (): Promise<DeepReadonly<PersistentVolume>> =>
      inOrder(() => this.deps.client.update(resources.persistentVolumes, reserved));
    // Another pod with this claim may be reserving the volume.
    await (reserved === volume ? this.volumes.written(volume) : this.volumes.assume(reserved, write));
  }

  private async selectNode(claim: Claim, node: string, inOrder: InOrder): Promise<Claim> {
    // Another pod with this claim may be asking for the volume.
    if (claim.metadata?.annotations?.[selectedNode] === node) return (await this.claims.written(claim)) ?? claim;
    return this.claims.assume(withNode(claim, node), () => inOrder(() => this.writeNode(claim, node)));
  }

  /** Asks for a volume on the node. @throws ApiError `Conflict` if another node was chosen for the claim */
  private async writeNode(claim: Claim, node: string): Promise<Claim> {
    const { client } = this.deps;
    try {
      return await client.update(resources.persistentVolumeClaims, withNode(claim, node));
    } catch (error) {
      if (!hasReason(error, 'Conflict')) throw error;
      // Usually the volume controller has just written the status of a new claim.
      const current = await client.get(resources.persistentVolumeClaims, parseKey(keyOf(claim)));
      const isFree = (current.spec?.volumeName ?? '') === '' && !current.metadata?.annotations?.[selectedNode];
      if (current.metadata?.uid !== claim.metadata?.uid || !isFree) throw error;
      return this.writeNode(current, node);
    }
  }

  /**
   * Resolves when all claims are bound.
   * @param pending by key of the claim: 0 if its volume exists, otherwise the revision at which the node was selected. Older versions in the cache
   * do not count.
   */
  private bound(pending: Map<string, number>, { node, timeoutMs, signal }: Wait): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (error?: Error): void => {
        timer.cancel();
        signal.removeEventListener('abort', onAbort);
        // The informer may still be calling the handler for the first time.
        queueMicrotask(() => removeHandler());
        if (error === undefined) resolve();
        else reject(error);
      };
      const onAbort = (): void => end(new BindingCancelled());
      const look = (claim: Claim): void => {
        const { name, resourceVersion = '0', annotations = {} } = claim.metadata ?? {};
        const revision = pending.get(keyOf(claim));
        if (revision === undefined || Number(resourceVersion) < revision) return;
        if (isBound(claim)) {
          pending.delete(keyOf(claim));
          if (pending.size === 0) end();
        } else if (revision > 0 && annotations[selectedNode] !== node) {
          const isReset = Object.keys(annotations).length === 0;
          end(new Error(`${isReset ? 'selectedNode annotation reset' : 'provisioning failed'} for PVC "${name}"`));
        }
      };
      const timer = this.deps.clock.setTimer(timeoutMs, () => end(new Error('context deadline exceeded')));
      signal.addEventListener('abort', onAbort, { once: true });
      const claims = this.deps.informers.informer(resources.persistentVolumeClaims);
      const removeHandler = claims.addHandler({
        onAdd: look,
        onUpdate: look,
        onDelete: (claim) => {
          const key = keyOf(claim);
          const check = pending.get(key) === 0 ? 'binding' : 'provisioning pvc';
          if (pending.has(key))
            end(new Error(`failed to check ${check}: could not find v1.PersistentVolumeClaim "${key}"`));
        },
      });
      if (signal.aborted) onAbort();
    });
  }
}

function withNode(claim: Claim, node: string): Claim {
  const annotations = { ...claim.metadata?.annotations, [selectedNode]: node };
  return { ...claim, metadata: { ...claim.metadata, annotations } };
}
