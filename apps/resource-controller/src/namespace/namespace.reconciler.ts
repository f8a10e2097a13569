import { type Namespace, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  InjectClient,
  InjectClock,
  type ReconcileResult,
  InjectWatches,
  Reconciler,
  type Watches,
} from '#controller';
import { type Clock, type Stored, ApiError } from '#machinery';
import { deletionConditions, type Findings } from './conditions';
import { deleteContent, discoverNamespaced, type NamespacedResource, type Remaining } from './content';

/** The finalizer in `spec.finalizers` that this controller removes. */
const FINALIZER = 'kubernetes';
/** Minimum delay until the next attempt while objects remain. */
const RETRY_MS = 500;
/** As upstream, the delay is half of the longest remaining grace period, but at most this long. */
const MAX_WAIT_MS = 15_000;

/**
 * Deletes the content of a terminating namespace, and then removes the namespace's finalizer. Pods are deleted first, so that NetworkPolicies
 * and other objects that they depend on exist as long as they run (KEP-5080).
 */
@Reconciler({ for: resources.namespaces, workers: 10 })
export class NamespaceReconciler implements Reconciler<Namespace> {
  constructor(
    @InjectClient('namespace-controller') private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectWatches() watches: Watches,
  ) {
    // When the last pod is deleted, continue at once instead of waiting for the rest of its grace period.
    watches.mapped(
      resources.pods,
      ({ metadata }) => (metadata.deletionTimestamp === undefined ? [] : [metadata.namespace ?? '']),
      () => false,
    );
  }

  async reconcile(namespace: Stored<Namespace>): Promise<ReconcileResult | void> {
    const { name } = namespace.metadata;
    if (namespace.metadata.deletionTimestamp === undefined) return;
    if (!namespace.spec?.finalizers?.includes(FINALIZER)) return;
    const { findings, graceSeconds } = await this.empty(name);
    await this.reportProgress(namespace, findings);
    const isEmpty =
      findings.remaining.size + findings.deletionFailures.length + findings.discoveryFailures.length === 0;
    if (isEmpty) return this.removeOwnFinalizer(name);
    return { requeueAfterMs: Math.min(MAX_WAIT_MS, Math.max(RETRY_MS, (graceSeconds * 1000) / 2)) };
  }

  private async empty(namespace: string): Promise<{ findings: Findings; graceSeconds: number }> {
    const discovery = await discoverNamespaced(this.client);
    const isPods = ({ group, plural }: NamespacedResource): boolean => group === '' && plural === 'pods';
    const remaining = new Map<string, number>();
    const finalizers = new Map<string, number>();
    const deletionFailures: string[] = [];
    let graceSeconds = 0;
    const remove = async (resource: NamespacedResource): Promise<void> => {
      const title = `${resource.plural}.${resource.group}`;
      try {
        const left: Remaining = await deleteContent(this.client, resource, namespace);
        if (left.count > 0) remaining.set(title, left.count);
        for (const [finalizer, count] of left.finalizers)
          finalizers.set(finalizer, (finalizers.get(finalizer) ?? 0) + count);
        graceSeconds = Math.max(graceSeconds, left.graceSeconds);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        deletionFailures.push(error.message);
      }
    };
    await Promise.all(discovery.resources.filter(isPods).map(remove));
    if (remaining.size + deletionFailures.length === 0) {
      await Promise.all(discovery.resources.filter((resource) => !isPods(resource)).map(remove));
    }
    return {
      findings: { discoveryFailures: discovery.failures, deletionFailures, remaining, finalizers },
      graceSeconds,
    };
  }

  private async reportProgress(namespace: Stored<Namespace>, findings: Findings): Promise<void> {
    const current = namespace.status?.conditions ?? [];
    const conditions = deletionConditions(findings, current, this.clock.now());
    const kept = current.filter(({ type }) => !conditions.some((condition) => condition.type === type));
    if (deepEqualSemantic([...kept, ...conditions], current)) return;
    // Not a patch, which upstream's role for this controller does not allow.
    const status = { ...namespace.status, phase: 'Terminating', conditions: [...kept, ...conditions] };
    await this.client.update(resources.namespaces, { ...namespace, status }, { subresource: 'status' });
  }

  /** Removes the finalizer. Reads the namespace first, because the cache does not show the new status yet. */
  private async removeOwnFinalizer(name: string): Promise<void> {
    const namespace = await this.client.get(resources.namespaces, { namespace: '', name });
    const finalizers = namespace.spec?.finalizers?.filter((finalizer) => finalizer !== FINALIZER) ?? [];
    await this.client.raw({
      method: 'PUT',
      path: `/api/v1/namespaces/${name}/finalize`,
      body: { ...namespace, spec: { ...namespace.spec, finalizers } },
    });
  }
}
