import { type RawCall } from '#client';
import { type Clock } from '#machinery';

/** Components retry more often than this. A write that has not been tried for so long is no longer wanted. */
const forgetAfterMs = 60_000;
const maximumWrites = 200;
/** Responses that components expect in normal operation. */
const ordinary: ReadonlySet<number> = new Set([404, 409, 410, 429]);

type Call = Pick<RawCall, 'method' | 'path'>;

interface FailedWrite {
  readonly user: string;
  readonly text: string;
  readonly at: number;
  /** How many writes the API had accepted when this one failed. */
  readonly acceptedBefore: number;
  /** True if the API rejected the write (4xx, or a webhook's error), or if a retry failed while other writes succeeded. */
  readonly isRefused: boolean;
}

/** The writes of components that the API has refused lately, and has not accepted since. */
export class RefusedWrites {
  /** By user and path, the latest last. */
  private readonly writes = new Map<string, FailedWrite>();
  private accepted = 0;

  constructor(private readonly clock: Clock) {}

  responded(user: string, call: Call, status: number, body: unknown): void {
    if (call.method === 'GET') return;
    if (status < 300) this.accepted++;
    if (status >= 300 && !ordinary.has(status)) {
      const reason = (body as { message?: string } | undefined)?.message ?? `status ${status}`;
      // As upstream, the API responds with 500 for a webhook that it cannot call.
      this.failed(user, call, reason, status < 500 || reason.includes('webhook'));
    } else if (this.writes.size > 0) this.writes.delete(keyOf(user, call));
  }

  failed(user: string, call: Call, reason: string, isByAdmission = false): void {
    // Nothing waits for events, and they are not retried for long.
    if (call.method === 'GET' || /\/events(\/|\?|$)/.test(call.path)) return;
    const key = keyOf(user, call);
    const earlier = this.writes.get(key);
    const failsAlone = earlier !== undefined && (earlier.isRefused || earlier.acceptedBefore < this.accepted);
    const [oldest] = this.writes.keys();
    if (!this.writes.delete(key) && oldest !== undefined && this.writes.size >= maximumWrites)
      this.writes.delete(oldest);
    const text = `${call.method} ${pathOf(call)}: ${reason.slice(0, 500)}`;
    const isRefused = isByAdmission || failsAlone;
    this.writes.set(key, { user, text, at: this.clock.monotonic(), acceptedBefore: this.accepted, isRefused });
  }

  /** The latest refused write of each user. It omits writes that failed only because the API or the store was unavailable. */
  list(): string[] {
    const since = this.clock.monotonic() - forgetAfterMs;
    const recent = [...this.writes.values()].filter(({ at, isRefused }) => at > since && isRefused);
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
