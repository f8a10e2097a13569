import { type Resource } from '#api';
import { type WatchSelection } from '#client';
import { labelValue, projectLabel } from '#compose';
import { ApiError, asError, delay, hasReason, type KubernetesObject } from '#machinery';
import { POLL_MS, type ProjectObjects } from './project-objects';

/** The changes of one burst cause one read. */
const GATHER_MS = 40;
const REOPEN_MS = 1000;
/** A connection can die without a sign, so no watch is trusted for longer. */
const WATCH_MS = 60_000;
/** Without a watch, a wait that has lasted this long reads less often. */
const PROMPT_MS = 20_000;
const SLOW_POLL_MS = 1000;

interface WatchTarget extends Omit<WatchSelection, 'namespace'> {
  readonly resource: Resource<KubernetesObject>;
}

type WatchAccess = Pick<ProjectObjects, 'client' | 'clock' | 'namespace'>;

/** The project's objects of these resources. */
export function projectTargets({ project }: ProjectObjects, ...watched: Resource<KubernetesObject>[]): WatchTarget[] {
  return watched.map((resource) => ({ resource, labels: { [projectLabel]: labelValue(project) } }));
}

/**
 * Like `pollUntil`, but checks again only after a change of the targets.
 * @param recheckMs for a condition that time alone can fulfil: the longest pause between two checks
 */
export async function watchUntil<T>(
  access: WatchAccess,
  { targets, timeoutMs, recheckMs = Infinity }: { targets: WatchTarget[]; timeoutMs: number; recheckMs?: number },
  check: () => Promise<T | undefined | false>,
): Promise<T | undefined> {
  const changes = new Changes(access, targets);
  const deadline = access.clock.monotonic() + timeoutMs;
  try {
    for (;;) {
      const found = await check();
      if (found !== undefined && found !== false) return found;
      const leftMs = deadline - access.clock.monotonic();
      if (leftMs <= 0) return undefined;
      await changes.next(Math.min(leftMs, recheckMs));
    }
  } finally {
    changes.close();
  }
}

/**
 * Tells a waiting loop when to read again. The loop's own reads decide, and report errors, so a lost watch loses nothing. While a watch
 * is down, or if the user may not watch, the loop polls. The watches open at the first wait, and last until `close`.
 */
export class Changes {
  private readonly closing = new AbortController();
  private readonly watched = new Set<WatchTarget>();
  private startedAt: number | undefined;
  private hasChanged = false;
  private wake: (() => void) | undefined;
  /** An error of a watch that is not the API's. */
  private fault: Error | undefined;

  constructor(
    private readonly objects: WatchAccess,
    private readonly targets: readonly WatchTarget[],
  ) {}

  /** Resolves when an object may have changed since the previous call, or after `limitMs`. One call at a time. */
  async next(limitMs: number): Promise<void> {
    const { clock } = this.objects;
    if (this.startedAt === undefined) {
      this.startedAt = clock.monotonic();
      for (const target of this.targets) this.keepWatching(target).catch((error: unknown) => this.fail(error));
    }
    const pollMs = clock.monotonic() - this.startedAt < PROMPT_MS ? POLL_MS : SLOW_POLL_MS;
    const waitMs = this.watched.size === this.targets.length ? limitMs : Math.min(limitMs, pollMs);
    if (!this.hasChanged) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const timer = clock.setTimer(waitMs, resolve);
      this.wake = resolve;
      await promise;
      timer.cancel();
    }
    if (this.fault !== undefined) throw this.fault;
    if (this.hasChanged) await delay(clock, GATHER_MS);
    this.hasChanged = false;
  }

  close(): void {
    this.closing.abort();
  }

  private notify(): void {
    this.hasChanged = true;
    this.wake?.();
  }

  private fail(error: unknown): void {
    if (this.closing.signal.aborted) return;
    this.fault = asError(error);
    this.notify();
  }

  private async keepWatching(target: WatchTarget): Promise<void> {
    const { client, clock, namespace } = this.objects;
    const { resource, ...selection } = target;
    const onChange = (): void => {
      this.watched.add(target);
      this.notify();
    };
    while (client.watch !== undefined) {
      const expiry = new AbortController();
      const timer = clock.setTimer(WATCH_MS, () => expiry.abort());
      const signal = AbortSignal.any([this.closing.signal, expiry.signal]);
      try {
        await client.watch(resource, { ...selection, namespace }, onChange, signal);
      } catch (error) {
        if (hasReason(error, 'Forbidden')) return;
        if (!(error instanceof ApiError)) throw error;
      } finally {
        timer.cancel();
        if (this.watched.delete(target)) this.notify();
      }
      await delay(clock, REOPEN_MS, this.closing.signal);
    }
  }
}
