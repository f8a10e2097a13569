import { type Pool, request } from 'undici';
import { type ClusterAccess, identityHeaders, openPool } from '#client';
import { type Clock, delay, type Timer } from '#machinery';
import { type Logger } from '#telemetry';
import { type AuditWebhookOptions } from '../../config';

const timeoutMs = 30_000;
/** As upstream, a batch is sent at most five times, with exponential backoff. */
const attempts = 5;
const backOffFactor = 1.5;
const prefix = '{"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[';

/** Sends events to a webhook in batches. Never delays requests: events are dropped while too many wait. */
export class AuditWebhook {
  private pool: Pool | undefined;
  private waiting: string[] = [];
  private timer: Timer | undefined;
  private sending: Promise<void> | undefined;
  private readonly stopped = new AbortController();

  /** @param onLost called with the number of events that are not delivered */
  constructor(
    private access: ClusterAccess,
    private readonly options: AuditWebhookOptions,
    private readonly clock: Clock,
    private readonly logger: Logger,
    private readonly onLost: (events: number) => void,
  ) {}

  append(line: string): void {
    const { bufferSize, maxBatchSize, maxBatchWaitMs } = this.options;
    if (this.waiting.length >= bufferSize) return this.onLost(1);
    this.waiting.push(line);
    if (this.waiting.length >= maxBatchSize) this.flush();
    else this.timer ??= this.clock.setTimer(maxBatchWaitMs, () => this.flush());
  }

  /** Sends the remaining events, up to the first failure. Resolves when all are accepted or lost. */
  async close(): Promise<void> {
    this.stopped.abort();
    this.flush();
    while (this.sending !== undefined) await this.sending;
    await this.pool?.close();
  }

  private flush(): void {
    this.timer?.cancel();
    this.timer = undefined;
    // Without events, `sendAll` would end before its promise is assigned, and nothing would be sent any more.
    if (this.waiting.length > 0) this.sending ??= this.sendAll();
  }

  private async sendAll(): Promise<void> {
    while (this.waiting.length > 0) {
      const batch = this.waiting.splice(0, this.options.maxBatchSize);
      try {
        await this.send(`${prefix}${batch.join(',')}]}`);
      } catch (error) {
        // Further batches would probably fail, too, and each would delay the stop by the timeout.
        const rest = this.stopped.signal.aborted ? this.waiting.splice(0) : [];
        const events = batch.length + rest.length;
        this.onLost(events);
        this.logger.error({ err: error, events }, 'the audit webhook does not accept events');
      }
    }
    this.sending = undefined;
  }

  private async send(body: string): Promise<void> {
    const { initialBackoffMs } = this.options;
    for (let attempt = 1, pause = initialBackoffMs; ; attempt++, pause *= backOffFactor) {
      try {
        await this.post(body);
        return;
      } catch (error) {
        if (attempt === attempts || this.stopped.signal.aborted) throw error;
      }
      // `close` ends the delay, and the batch is sent a last time.
      await delay(this.clock, pause, this.stopped.signal).catch(() => undefined);
    }
  }

  private async post(body: string): Promise<void> {
    const dispatcher = (this.pool ??= await openPool(this.access, 1));
    const headers = { 'content-type': 'application/json', ...identityHeaders(this.access) };
    const limits = { headersTimeout: timeoutMs, bodyTimeout: timeoutMs };
    const response = await request(this.access.server, { method: 'POST', headers, body, dispatcher, ...limits });
    await response.body.dump();
    if (response.statusCode === 401) {
      // Tokens in files and of plugins expire.
      this.access = await this.access.reload();
      this.pool = undefined;
      await dispatcher.close();
    }
    if (response.statusCode >= 300)
      throw new Error(`${this.access.server} responds with status ${response.statusCode}`);
  }
}
