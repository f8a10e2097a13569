import { resources } from '#api';
import type { ContainerLog, Problem } from '#diagnosis';
import { type Progress } from '#images/build';
import { formatDuration, UserError } from '#machinery';
import { Changes, projectTargets } from './changes';
import { listPulls } from './pod-state';
import { type LiveObject } from './project-objects';
import { type Observation } from './service-state';
import { type ApiSession } from './session';

export interface Failure {
  readonly object: LiveObject;
  /** `service db is unhealthy` */
  readonly message: string;
  /** Absent unless this service has started, and has failed itself. */
  readonly service?: string;
}

export const afterServiceFailure =
  'What has started keeps running. See nestor compose ps --all, and nestor compose logs SERVICE.';

export class ServiceFailure extends UserError {
  /**
   * @param report the failures and their causes
   * @param reportAfterReturn the same with more of each log, and without steps for the pods that a rollback replaces
   */
  constructor(
    readonly report: string,
    readonly services: readonly string[],
    readonly reportAfterReturn = report,
  ) {
    super(`${report}\n\n${afterServiceFailure}`);
  }
}

/** Another cluster may have to attach disks or add nodes first. */
const PATIENCE_MS = { local: 10_000, other: 180_000 };
/** A node reports an advancing pull every 5 s. A longer silence counts against the time limit. */
const PULL_REPORT_MS = 15_000;
/** Some states come with time alone, such as the end of a limit or of the patience with a warning. */
const RECHECK_MS = 2000;
const watchedResources = [resources.pods, resources.deployments, resources.daemonSets, resources.jobs];

/** What `up` sees of the cluster while it waits, and what it shows the user. */
export class Observer {
  /** Moves forward by the time in which pulls advance. */
  private startedAt: number;
  private readonly line: Progress;
  private pulls: readonly string[] = [];
  private pullsChangedAt: number;

  /** @param spentMs how much of the limit has passed already */
  constructor(
    private readonly session: ApiSession,
    private readonly limitMs: number,
    spentMs = 0,
  ) {
    this.startedAt = session.objects.clock.monotonic() - spentMs;
    this.pullsChangedAt = session.objects.clock.monotonic();
    this.line = session.reporter.startProgress();
  }

  async observe(): Promise<Observation> {
    const { objects, cluster } = this.session;
    const { client, clock, namespace } = objects;
    const [pods, events] = await Promise.all([
      objects.list(resources.pods),
      client.list(resources.events, { namespace, fieldSelector: 'type=Warning' }),
    ]);
    this.notePulls(listPulls(pods));
    return {
      pods,
      warnings: events.items,
      now: clock.now(),
      patienceMs: PATIENCE_MS[cluster.local ? 'local' : 'other'],
    };
  }

  /** Runs a loop that observes the project. Its `pause` lasts until a pod or workload has changed, or time may have changed a state. */
  async whileWatching<T>(loop: (pause: () => Promise<void>) => Promise<T>): Promise<T> {
    const { objects } = this.session;
    const changes = new Changes(objects, projectTargets(objects, ...watchedResources));
    try {
      return await loop(() => changes.next(RECHECK_MS));
    } finally {
      changes.close();
    }
  }

  private notePulls(pulls: readonly string[]): void {
    const hasAdvanced = pulls.some((report) => !this.pulls.includes(report));
    this.pulls = pulls;
    if (!hasAdvanced) return;
    const now = this.session.objects.clock.monotonic();
    this.startedAt += Math.min(now - this.pullsChangedAt, PULL_REPORT_MS);
    this.pullsChangedAt = now;
  }

  /** Undefined until `--wait-timeout` has passed, without the time in which pulls advance. Then the error text, to be put after the name of a service. */
  get timeout(): string | undefined {
    const isOver = this.session.objects.clock.monotonic() - this.startedAt > this.limitMs;
    return isOver ? `is not ready after ${formatDuration(this.limitMs)}; --wait-timeout allows more` : undefined;
  }

  showWaiting(what: readonly string[]): void {
    this.line.show(() => describeWait(what, this.pulls));
  }

  say(text: string): void {
    this.line.end();
    this.session.reporter.say(text);
  }

  endWaiting(): void {
    this.line.end();
  }

  /** An error with the failures and their causes. */
  async explain(failures: readonly Failure[]): Promise<ServiceFailure> {
    const { client, clock, namespace } = this.session.objects;
    this.line.end();
    // Only a failure needs the rules of `nestor why`.
    const [{ causesOf, diagnose, formatProblems }, { gather }] = await Promise.all([
      import('#diagnosis'),
      import('#diagnosis/gather'),
    ]);
    const snapshot = await gather(client, { namespaces: [namespace], now: clock.now() });
    // A volume that only lacks a standby works, and so is not why a service fails.
    const all = diagnose(snapshot).filter(
      ({ id, severity }) => id !== 'replicated-volume-problem' || severity === 'critical',
    );
    const causes = failures.flatMap(({ object }) =>
      causesOf(all, { kind: object.kind, namespace, name: object.metadata?.name ?? '' }),
    );
    const summary = failures.map(({ message }) => this.session.reporter.escape(message)).join('\n');
    const formatReport = (problems: readonly Problem[]): string =>
      [summary, formatProblems(problems)].filter(Boolean).join('\n\n');
    const distinct = [...new Set(causes)];
    // A rollback leaves Jobs and their pods alone.
    const prefixes = failures
      .filter(({ object }) => object.kind !== 'Job')
      .map(({ object }) => `${object.metadata?.name}-`);
    const isReplaced = (pod: string): boolean => prefixes.some((prefix) => pod.startsWith(prefix));
    return new ServiceFailure(
      formatReport(distinct),
      failures.flatMap(({ service }) => service ?? []),
      formatReport(distinct.map((cause) => quoteLogs(cause, snapshot.logs ?? [], isReplaced))),
    );
  }
}

/** The bytes of pulls replace the names, because a terminal shows only the beginning of the line. */
export function describeWait(what: readonly string[], pulls: readonly string[]): string {
  return pulls.length > 0 ? pulls.join('; ') : `Waiting for ${what.join(', ')}`;
}

/** Whether the evidence or a step of the cause refers to this log. A cause that a log line proves has no step that reads the log. */
function isLogOfCause({ pod, lines }: ContainerLog, { affected, evidence, steps }: Problem): boolean {
  if (lines.length === 0) return false;
  if (steps.some(({ command }) => command.includes(pod))) return true;
  const isAffected = affected.some(({ kind, name }) => kind === 'Pod' && name === pod);
  // The evidence shortens a long line, and marks that with an ellipsis.
  const quoted = evidence.filter(({ source }) => source === 'log').map(({ text }) => text.replace(/…$/, ''));
  return isAffected && quoted.length > 0 && quoted.every((text) => lines.some((line) => line.startsWith(text)));
}

/** Quotes all that was read of the cause's log, in place of its last lines, and drops the steps for a replaced pod. */
function quoteLogs(cause: Problem, logs: readonly ContainerLog[], isReplaced: (pod: string) => boolean): Problem {
  const log = logs.find((one) => isLogOfCause(one, cause));
  const evidence =
    log === undefined
      ? cause.evidence
      : [
          ...cause.evidence.filter(({ source }) => source !== 'log'),
          { source: 'log' as const, text: log.lines.join('\n') },
        ];
  return { ...cause, evidence, steps: cause.steps.filter(({ command }) => !command.some(isReplaced)) };
}
