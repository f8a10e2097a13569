import { type RawCall } from '#client';
import { type Clock } from '#machinery';

/** Components retry more often than this. A write that has not been tried for so long is no longer wanted. */
const forgetAfterMs = 60_000;
const maximumWrites = 200;
/** Responses that components expect in normal operation. */
const ordinary: ReadonlySet<number> = new Set([404, 409, 410, 429]);

type Call = Pick<RawCall, 'method' | 'path'>;

/** The writes of components that the API has refused lately, and has not accepted since. */
export class RefusedWrites {
  /** By user and path, the latest last. */
  private readonly writes = new Map<string, { readonly user: string; readonly text: string; readonly at: number }>();

  constructor(private readonly clock: Clock) {}

  responded(user: string, call: Call, status: number, body: unknown): void {
    if (status >= 300 && !ordinary.has(status)) {
      this.failed(user, call, (body as { message?: string } | undefined)?.message ?? `status ${status}`);
    } else if (this.writes.size > 0 && call.method !== 'GET') this.writes.delete(keyOf(user, call));
  }

  failed(user: string, call: Call, reason: string): void {
    // Nothing waits for events, and they are not retried for long.
    if (call.method === 'GET' || /\/events(\/|\?|$)/.test(call.path)) return;
    const key = keyOf(user, call);
    const [oldest] = this.writes.keys();
    if (!this.writes.delete(key) && oldest !== undefined && this.writes.size >= maximumWrites)
      this.writes.delete(oldest);
    const text = `${call.method} ${pathOf(call)}: ${reason.slice(0, 500)}`;
    this.writes.set(key, { user, text, at: this.clock.monotonic() });
  }

  /** The latest refused write of each user. */
  list(): string[] {
    const since = this.clock.monotonic() - forgetAfterMs;
    const recent = [...this.writes.values()].filter(({ at }) => at > since);
    const byUser = new Map(recent.map(({ user, text }) => [user, text]));
    return [...byUser].map(([user, text]) => `${user.replace('system:serviceaccount:kube-system:', '')}: ${text}`);
  }
}

function keyOf(user: string, call: Call): string {
  return `${user} ${pathOf(call)}`;
}

function pathOf({ path }: Call): string {
  return path.split('?', 1)[0] ?? '';
}
