import { type Resource } from '#api';
import { type ObjectClient } from '#client';
import { type EventRecorder, deepEqualSemantic, type Lister, type ReconcileResult, writeStatus } from '#controller';
import { type Cluster } from '#api/federation';
import {
  type Clock,
  type DeepReadonly,
  errorMessage,
  type KubernetesObject,
  ignoring,
  isConditionTrue,
  withCondition,
} from '#machinery';
import { type Logger } from '#telemetry';
import { type OverridePolicy, type ResourceBinding } from '../api/types';
import { rulesOf } from '../kinds/kind-rules';
import { manifestFor } from '../overrides/manifest';
import { type Counts } from '../placement/divide';
import { isLost } from '../members/taints';
import { nextStep } from '../placement/next-step';
import { nameOf, schedule, type Schedule } from '../placement/schedule';
import { type Bindings, type Placed, placedOf } from './bindings';
import { type CopiesService } from './copies.service';
import { type ObjectReference } from './object-reference';
import { type PlacingPolicy } from './references';
import { aggregateStatus, demandOf, readyReplicas } from './workload';

type Template = DeepReadonly<KubernetesObject>;

/** Failed clusters are tried again after this time. */
const retryMs = 5_000;
/** Timers cannot wait for more than 24 days. */
const longestWaitMs = 86_400_000;

export interface PlacerOptions {
  readonly copies: CopiesService;
  readonly bindings: Bindings;
  readonly clusters: Lister<Cluster>;
  readonly client: ObjectClient;
  readonly recorder: EventRecorder;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when a copy has changed on its cluster. */
  readonly onChange: (reference: ObjectReference) => void;
}

export interface PlaceOptions {
  readonly reference: ObjectReference;
  readonly resource: Resource<KubernetesObject>;
  readonly template: Template;
  readonly policy: PlacingPolicy;
  readonly overrides: readonly DeepReadonly<OverridePolicy>[];
}

/** The applied copies and the errors, by cluster. */
interface Outcome {
  readonly copies: ReadonlyMap<string, Template>;
  readonly errors: ReadonlyMap<string, string>;
}

/** Brings the copies of one template in line with its policy. */
export class Placer {
  constructor(private readonly options: PlacerOptions) {}

  async place(options: PlaceOptions): Promise<ReconcileResult> {
    const { reference, template, policy } = options;
    const { bindings, clock, clusters } = this.options;
    if (rulesOf(template).isFinished?.(template) === true) return this.expire(options);
    const { suspension } = policy.spec;
    if (suspension?.dispatching === true) return {};
    const missing = missingOverrides(options);
    if (missing !== undefined) {
      this.report(
        template,
        'ApplyPolicyFailed',
        `waiting for the override policy ${missing}, which the policy depends on`,
      );
      return {};
    }
    const binding = bindings.get(reference);
    const known: Placed = binding === undefined ? { counts: new Map(), leaving: new Set() } : placedOf(binding);
    const now = clock.now();
    const demand = demandOf(template);
    // A new cluster is a candidate as soon as its health is known.
    const candidates = clusters.list().filter(({ status }) => status?.conditions !== undefined);
    const result = schedule(policy.spec.placement ?? {}, demand, candidates, known.counts, now);
    // Without a suitable cluster the copies stay where they are.
    const target = result.problem === undefined ? result.counts : this.remaining(known.counts);
    if (result.problem !== undefined) this.report(template, 'ScheduleBindingFailed', result.problem);

    const isScaledDown = (demand.replicas ?? 0) < (binding?.spec.replicas ?? 0);
    const isAbrupt = isScaledDown || policy.spec.failover?.cluster?.purgeMode === 'Directly';
    const { placed, outcome } = await this.move(options, demand.replicas, known, target, isAbrupt);
    const { left, hasFailed } = await this.remove(reference, options.resource, placed.leaving);
    await bindings.record(reference, policy, demand.replicas, { counts: placed.counts, leaving: left });
    await this.writeStatus(options, placed.counts, outcome, result);
    const waits = [
      ...(outcome.errors.size > 0 || hasFailed ? [retryMs] : []),
      ...(result.changesAt === undefined ? [] : [Math.max(1, result.changesAt - now)]),
    ];
    return waits.length === 0 ? {} : { requeueAfterMs: Math.min(...waits) };
  }

  /** Deletes all copies of a template that is not placed any more, and then its binding. */
  async withdraw(
    binding: DeepReadonly<ResourceBinding>,
    resource: Resource<KubernetesObject>,
    { counts, leaving }: Placed,
  ): Promise<ReconcileResult> {
    const copies = new Set([...counts.keys(), ...leaving]);
    const { left, hasFailed } = await this.remove(binding.spec.resource, resource, copies);
    if (left.size === 0) await this.options.bindings.remove(binding);
    else await this.options.bindings.recordLeaving(binding, left);
    return hasFailed ? { requeueAfterMs: retryMs } : {};
  }

  /** Notes that no policy selects a template any more. Its copies stay as they are, as in Karmada, so that a new policy can take them over. */
  async leaveInPlace(binding: DeepReadonly<ResourceBinding>): Promise<void> {
    const { bindings, clock } = this.options;
    const message = 'no policy selects the template: its copies are not updated, and stay until it is deleted';
    const condition = { type: 'Scheduled', status: 'False', reason: 'NoPolicy', message } as const;
    const conditions = withCondition(binding.status, condition, clock.now());
    await bindings.writeStatus(binding.spec.resource, { ...binding.status, conditions } as ResourceBinding['status']);
  }

  /** Deletes a finished template when its time to live is over. The federation runs no controller of Jobs that would. */
  private async expire({ reference, resource, template }: PlaceOptions): Promise<ReconcileResult> {
    const { client, clock } = this.options;
    const expiresAt = rulesOf(template).expiresAt?.(template);
    if (expiresAt === undefined) return {};
    if (expiresAt > clock.now()) return { requeueAfterMs: Math.min(expiresAt - clock.now(), longestWaitMs) };
    const { uid, resourceVersion } = template.metadata ?? {};
    const key = { namespace: reference.namespace ?? '', name: reference.name };
    await ignoring(
      client.delete(resource, key, { propagationPolicy: 'Background', preconditions: { uid, resourceVersion } }),
      'NotFound',
    );
    return {};
  }

  /** Applies the copies, step by step: clusters give up replicas when the others are ready. */
  private async move(
    options: PlaceOptions,
    replicas: number | undefined,
    known: Placed,
    target: Counts,
    isAbrupt: boolean,
  ): Promise<{ readonly placed: Placed; readonly outcome: Outcome }> {
    const available = new Set(this.options.clusters.list().filter(isReady).map(nameOf));
    let placed = known;
    let ready: Counts = new Map();
    for (;;) {
      const counts = isAbrupt ? target : nextStep({ from: placed.counts, to: target, ready, available });
      const before = new Set([...placed.counts.keys(), ...placed.leaving]);
      placed = { counts, leaving: new Set([...before].filter((name) => !counts.has(name))) };
      // The record comes first, so that a copy without record cannot exist.
      await this.options.bindings.record(options.reference, options.policy, replicas, placed);
      const outcome = await this.apply(options, replicas, counts);
      ready = new Map([...outcome.copies].map(([name, copy]) => [name, readyReplicas(copy)]));
      const next = isAbrupt ? target : nextStep({ from: counts, to: target, ready, available });
      if (areEqual(counts, next)) return { placed, outcome };
    }
  }

  private async apply(options: PlaceOptions, replicas: number | undefined, counts: Counts): Promise<Outcome> {
    const { template, resource, policy, overrides, reference } = options;
    const { copies: service, clusters, onChange } = this.options;
    const suspended = policy.spec.suspension?.dispatchingOnClusters?.clusterNames ?? [];
    const copies = new Map<string, Template>();
    const errors = new Map<string, string>();
    const applyTo = async (name: string, count: number): Promise<void> => {
      const cluster = clusters.get('', name);
      if (cluster === undefined || suspended.includes(name)) return;
      try {
        if (!isReady(cluster)) throw new Error(`member cluster ${name} is not ready`);
        const manifest = manifestFor(template, cluster, replicas === undefined ? undefined : count, overrides);
        const overwrites = policy.spec.conflictResolution === 'Overwrite';
        const changed = (key: { readonly namespace: string; readonly name: string }): void =>
          onChange({ apiVersion: reference.apiVersion, kind: reference.kind, ...key });
        copies.set(name, await service.apply({ cluster, resource, manifest, overwrites, onChange: changed }));
      } catch (error) {
        const message = errorMessage(error);
        errors.set(name, message);
        this.report(template, 'SyncFailed', `cannot place it on the cluster ${name}: ${message}`);
      }
    };
    await Promise.all([...counts].map(([name, count]) => applyTo(name, count)));
    return { copies, errors };
  }

  /**
   * Deletes copies.
   * @returns the clusters that still have one: those that are lost, whose return leads to another pass, and those that have failed
   */
  private async remove(
    { namespace = '', name }: ObjectReference,
    resource: Resource<KubernetesObject>,
    names: ReadonlySet<string>,
  ): Promise<{ readonly left: ReadonlySet<string>; readonly hasFailed: boolean }> {
    const { copies, clusters, logger } = this.options;
    const left = new Set<string>();
    let hasFailed = false;
    const removeFrom = async (clusterName: string): Promise<void> => {
      const cluster = clusters.get('', clusterName);
      if (cluster === undefined) return;
      try {
        // While a returning cluster has its taints, it is not decided whether the copy may stay.
        if (isReady(cluster) && !isLost(cluster.spec.taints))
          return await copies.remove(cluster, resource, { namespace, name });
      } catch (error) {
        hasFailed = true;
        logger.warn({ err: error, cluster: clusterName, name }, 'cannot delete a copy yet');
      }
      left.add(clusterName);
    };
    await Promise.all([...names].map(removeFrom));
    return { left, hasFailed };
  }

  /** Without clusters that are being removed from the federation. */
  private remaining(counts: Counts): Counts {
    const stays = (name: string): boolean => {
      const cluster = this.options.clusters.get('', name);
      return cluster !== undefined && cluster.metadata.deletionTimestamp === undefined;
    };
    return new Map([...counts].filter(([name]) => stays(name)));
  }

  private async writeStatus(
    { reference, resource, template }: PlaceOptions,
    counts: Counts,
    { copies, errors }: Outcome,
    { problem }: Schedule,
  ): Promise<void> {
    const { bindings, clock } = this.options;
    const now = clock.now();
    const old = bindings.get(reference)?.status;
    const scheduled = withCondition(
      old,
      problem === undefined
        ? { type: 'Scheduled', status: 'True', reason: 'Success', message: 'Binding has been scheduled successfully.' }
        : { type: 'Scheduled', status: 'False', reason: 'NoClusterFit', message: problem },
      now,
    );
    const isApplied = problem === undefined && [...counts.keys()].every((name) => copies.has(name));
    const conditions = withCondition(
      { conditions: scheduled },
      isApplied
        ? {
            type: 'FullyApplied',
            status: 'True',
            reason: 'FullyAppliedSuccess',
            message: 'All works have been successfully applied',
          }
        : {
            type: 'FullyApplied',
            status: 'False',
            reason: 'FullyAppliedFailed',
            message: 'Failed to apply all works, see status.aggregatedStatus for details',
          },
      now,
    );
    const aggregatedStatus = [...counts.keys()].sort().map((clusterName) => ({
      clusterName,
      applied: copies.has(clusterName),
      ...(errors.has(clusterName) ? { appliedMessage: errors.get(clusterName) } : {}),
    }));
    await bindings.writeStatus(reference, { conditions, aggregatedStatus });
    const status = aggregateStatus({ template, copies, isComplete: copies.size > 0 && copies.size === counts.size });
    const known = (template as { readonly status?: unknown }).status;
    if (status !== undefined && !deepEqualSemantic(known, status)) {
      await writeStatus(this.options.client, resource, template, status);
    }
  }

  private report(template: Template, reason: string, message: string): void {
    this.options.recorder.event(template, 'Warning', reason, message);
  }
}

function missingOverrides({ policy, overrides, template }: PlaceOptions): string | undefined {
  const exists = (name: string): boolean =>
    overrides.some(
      ({ metadata }) =>
        metadata?.name === name &&
        (metadata.namespace === undefined || metadata.namespace === template.metadata?.namespace),
    );
  return policy.spec.dependentOverrides?.find((name) => !exists(name));
}

function isReady({ status }: DeepReadonly<Cluster>): boolean {
  return isConditionTrue(status, 'Ready');
}

function areEqual(a: Counts, b: Counts): boolean {
  return a.size === b.size && [...a].every(([name, count]) => b.get(name) === count);
}
