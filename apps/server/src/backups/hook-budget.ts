import { type Clock } from '#machinery';
import { type Hook, type HookPhase, MAX_TIMEOUT_MS } from './hooks';

/** When the hooks on a machine have taken this long, each namespace gets only `LATE_SHARE_MS`. */
const MACHINE_MS = 3_600_000;
const LATE_SHARE_MS = 60_000;

/**
 * Limits the time of all hooks of a namespace, in one backup of one machine. Post hooks have a share of their own, because they release
 * the locks of pre hooks.
 */
export class HookBudget {
  private readonly usedMs = new Map<string, number>();
  private totalMs = 0;

  constructor(private readonly clock: Pick<Clock, 'monotonic'>) {}

  /** Calls `exec` with a timeout that fits the budget. Rejects without calling it if no time is left. */
  async spend(namespace: string, phase: HookPhase, hook: Hook, exec: (hook: Hook) => Promise<void>): Promise<void> {
    const key = `${namespace}/${phase}`;
    const usedMs = this.usedMs.get(key) ?? 0;
    const leftMs = Math.round((this.totalMs < MACHINE_MS ? MAX_TIMEOUT_MS : LATE_SHARE_MS) - usedMs);
    if (leftMs <= 0) throw new Error(`the ${phase} hooks of this namespace have used up their time`);
    const start = this.clock.monotonic();
    try {
      await exec({ ...hook, timeoutMs: Math.min(hook.timeoutMs, leftMs) });
    } finally {
      const tookMs = this.clock.monotonic() - start;
      this.usedMs.set(key, usedMs + tookMs);
      this.totalMs += tookMs;
    }
  }
}
