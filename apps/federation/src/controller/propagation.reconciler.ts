import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  deepEqualSemantic,
  InjectClient,
  InjectClock,
  type Lister,
  InjectLister,
  InjectLogger,
  InjectRecorder,
  InjectWatches,
  KeyReconciler,
  type ReconcileResult,
  type Watches,
} from '#controller';
import { type Cluster, clusters } from '#api/federation';
import { type Clock, type DeepReadonly, type KubernetesObject, type Stored, isConditionTrue } from '#machinery';
import { type Logger } from '#telemetry';
import {
  clusterOverridePolicies,
  clusterPropagationPolicies,
  overridePolicies,
  propagationPolicies,
} from '../api/resources';
import { type OverridePolicy, type PropagationPolicy, type ResourceBinding } from '../api/types';
import { rulesOf } from '../kinds/kind-rules';
import { choosePolicy } from '../placement/choose-policy';
import { selectorErrors } from '../placement/matching';
import { isReserved } from '../placement/reserved';
import { Bindings, claimOf, followsWorkloads, placedOf } from './bindings';
import { CopiesService } from './copies.service';
import { formatReference, parseReference, referenceTo } from './object-reference';
import { Placer } from './placer';
import {
  dependencySelectors,
  followingPolicy,
  isDependency,
  type PlacingPolicy,
  propagatesDependencies,
} from './references';
import { Templates } from './templates';

type Policy = DeepReadonly<PropagationPolicy>;
type Template = DeepReadonly<KubernetesObject>;
type Override = DeepReadonly<OverridePolicy>;

/** Changes of copies on members that arrive together lead to one pass. */
const collectMs = 50;

/** Places the objects that propagation policies select on member clusters. Its keys name templates. */
@KeyReconciler({ name: 'federation_propagation', workers: 16, retryDelayMs: 500 })
export class PropagationReconciler implements KeyReconciler {
  private readonly policies: readonly Lister<PropagationPolicy>[];
  private readonly overrides: readonly Lister<OverridePolicy>[];
  private readonly bindings: Bindings;
  private readonly templates: Templates;
  private readonly placer: Placer;
  /** Whether the kinds of all bindings are watched. The bindings are only known when a term has begun. */
  private hasFollowedBindings = false;
  private term = AbortSignal.abort();

  constructor(
    private readonly copies: CopiesService,
    @InjectClient() client: ObjectClient,
    @InjectRecorder('federation') private readonly recorder: EventRecorder,
    @InjectClock() clock: Clock,
    @InjectLogger() logger: Logger,
    @InjectLister(clusters) private readonly clusterLister: Lister<Cluster>,
    @InjectWatches() private readonly watches: Watches,
  ) {
    this.bindings = new Bindings(watches, client);
    this.templates = new Templates(watches, () => {
      const all = this.listPolicies();
      // The copies of a template without a policy are still deleted with it.
      const placed = this.bindings.list().map(({ spec }) => spec.resource);
      return [...all.flatMap(({ spec }) => spec.resourceSelectors), ...dependencySelectors(all), ...placed];
    });
    const ofPolicy = (policy: Policy, old?: Policy): Iterable<string> => {
      this.reportSelectors(policy);
      this.templates.update();
      return [
        ...this.claimedBy(policy),
        ...this.templates.keys([...policy.spec.resourceSelectors, ...(old?.spec.resourceSelectors ?? [])]),
      ];
    };
    const ofOverride = (override: Override, old?: Override): Iterable<string> => {
      this.reportSelectors(override);
      const selectors = [override.spec, ...(old === undefined ? [] : [old.spec])].map(
        ({ resourceSelectors = [] }) => resourceSelectors,
      );
      return this.templates.keys(selectors.some((each) => each.length === 0) ? undefined : selectors.flat());
    };
    this.policies = [propagationPolicies, clusterPropagationPolicies].map(
      (each) => watches.mapped(each, ofPolicy).lister,
    );
    this.overrides = [overridePolicies, clusterOverridePolicies].map((each) => watches.mapped(each, ofOverride).lister);
    watches.mapped(clusters, () => this.allKeys(), affectsPlacement);
    this.placer = new Placer({
      copies: this.copies,
      bindings: this.bindings,
      clusters: this.clusterLister,
      client,
      recorder,
      clock,
      logger,
      onChange: (reference) => watches.queue.addAfter(formatReference(reference), collectMs),
    });
  }

  lead(signal: AbortSignal): void {
    this.term = signal;
    this.hasFollowedBindings = false;
  }

  async reconcile(key: string): Promise<ReconcileResult | void> {
    const reference = parseReference(key);
    if (!this.hasFollowedBindings) this.templates.update();
    this.hasFollowedBindings = true;
    const kind = this.templates.kindOf(reference);
    // An incomplete cache must not look as if the template, or a workload that refers to it, had been deleted.
    await (isDependency(reference) ? this.templates.synced() : kind?.informer.waitFor(0));
    const template = kind?.informer.lister.get(reference.namespace, reference.name);
    const binding = this.bindings.get(reference);
    const policy = template === undefined ? undefined : this.policyFor(template);
    if (kind !== undefined && template !== undefined && policy !== undefined) {
      const overrides = this.overrides.flatMap((lister) => lister.list());
      const result = await this.placer.place({ reference, resource: kind.resource, template, policy, overrides });
      const hasMoved = !deepEqualSemantic(clusterNames(binding), clusterNames(this.bindings.get(reference)));
      if (hasMoved) this.templates.dependencyKeys(template).forEach((other) => this.watches.queue.add(other));
      return result;
    }
    if (binding === undefined) return;
    if (template !== undefined && this.keepsCopies(template, binding)) return this.placer.leaveInPlace(binding);
    const resource = this.templates.resourceOf(reference.apiVersion, reference.kind);
    if (resource === undefined || binding.spec.preserveResourcesOnDeletion === true) {
      return this.bindings.remove(binding);
    }
    return this.placer.withdraw(binding, resource, placedOf(binding));
  }

  /** Whether the copies of a template without a policy stay. Only what no placed workload refers to any more is withdrawn. */
  private keepsCopies(template: Template, binding: DeepReadonly<ResourceBinding>): boolean {
    if (template.metadata?.deletionTimestamp !== undefined) return false;
    if (!followsWorkloads(binding) || rulesOf(template).holdsData === true) return true;
    const isLeftInPlace = (workload: Template): boolean =>
      this.bindings.get(referenceTo(workload)) !== undefined && this.policyFor(workload) === undefined;
    return this.templates.referrers(template).some(isLeftInPlace);
  }

  private policyFor(template: Template): PlacingPolicy | undefined {
    if (template.metadata?.deletionTimestamp !== undefined) return undefined;
    const binding = this.bindings.get(referenceTo(template));
    const claim = binding === undefined ? undefined : claimOf(binding);
    return choosePolicy(template, this.listPolicies(), claim) ?? this.policyOfReferrers(template);
  }

  /** The policy for what workloads refer to, such as ConfigMaps, if their policies place that with them. */
  private policyOfReferrers(dependency: Template): PlacingPolicy | undefined {
    if (isReserved(dependency)) return undefined;
    const placed = this.templates.referrers(dependency).flatMap((workload) => {
      const policy = this.policyFor(workload);
      const names = clusterNames(this.bindings.get(referenceTo(workload)));
      return policy === undefined || !propagatesDependencies(policy) || names.length === 0 ? [] : [{ policy, names }];
    });
    const [first] = placed;
    // A workload that moves away, as in a failover, finds its data again when it returns.
    const kept = rulesOf(dependency).holdsData === true ? clusterNames(this.bindings.get(referenceTo(dependency))) : [];
    return (
      first && followingPolicy(first.policy, [...new Set([...kept, ...placed.flatMap(({ names }) => names)])].sort())
    );
  }

  /** Only the leader reports. Its cache of CRDs is complete, and each term begins with all policies. */
  private reportSelectors(policy: Policy | Override): void {
    if (this.term.aborted) return;
    for (const { apiVersion, kind } of policy.spec.resourceSelectors ?? []) {
      if (this.templates.resourceOf(apiVersion, kind) !== undefined) continue;
      const message = `the API has no kind ${kind} in ${apiVersion}: the selector selects nothing until a CRD adds it`;
      this.recorder.event(policy, 'Warning', 'UnknownKind', message);
    }
    for (const error of selectorErrors(policy.spec)) {
      const message = `a label selector is invalid, and selects nothing: ${error}`;
      this.recorder.event(policy, 'Warning', 'InvalidSelector', message);
    }
  }

  private listPolicies(): readonly Policy[] {
    return this.policies.flatMap((lister) => lister.list());
  }

  /** Templates that the policy has placed, also if it selects them no longer. */
  private claimedBy({ metadata }: Policy): string[] {
    return this.bindings
      .list()
      .filter((binding) => {
        const claim = claimOf(binding);
        return claim?.name === metadata?.name && claim?.namespace === (metadata?.namespace ?? '');
      })
      .map(({ spec }) => formatReference(spec.resource));
  }

  private allKeys(): Iterable<string> {
    return new Set([
      ...this.templates.keys(),
      ...this.bindings.list().map(({ spec }) => formatReference(spec.resource)),
    ]);
  }
}

function clusterNames(binding: DeepReadonly<ResourceBinding> | undefined): string[] {
  return (binding?.spec.clusters ?? []).map(({ name }) => name).sort();
}

/** Most updates of a Cluster only change its measured resources. */
function affectsPlacement(cluster: Stored<Cluster>, old: Stored<Cluster>): boolean {
  const view = ({ metadata, spec, status }: Stored<Cluster>): string =>
    JSON.stringify([metadata.labels, metadata.deletionTimestamp, spec, isConditionTrue(status, 'Ready')]);
  return view(cluster) !== view(old);
}
