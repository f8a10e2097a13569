import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { promisify } from 'node:util';
import { deflateRaw } from 'node:zlib';
import { type Bus, type BusSubscription } from '#bus';
import { componentLogSubject, logReadySubject, type LogRequest, type LogSource } from '#bus/log-batches';
import { errorMessage, nodeNameOf, type Timer, waitAtMost } from '#machinery';
import { processUser } from '#process';
import { Counter } from '#telemetry';
import { type AccessEntry, loggedLengths } from '../proxy/edge/edge-options';
import { type ProxyDependencies } from '../proxy/proxy';

const compress = promisify(deflateRaw);
const subject = componentLogSubject(processUser('ingress'));
const batchBytes = 256 << 10;
const maximumBatches = 32;
const collectMs = 500;
const responseMs = 10_000;
const stopMs = 1_000;

/** Lines in CRI's format. The log service recognizes a repeated batch by its position. */
interface Batch {
  readonly from: number;
  readonly lines: number;
  readonly entries: Buffer;
}

/**
 * Sends the access log to the log service, as the log of a pod in kube-system. Requests never wait for it: while the service is slow or
 * down, the newest 8 MiB stay in memory.
 */
export class AccessLog {
  private readonly source = createSource();
  private readonly batches: Batch[] = [];
  private readonly announcements: BusSubscription;
  private readonly stopping = new AbortController();
  private readonly dropped: Counter;
  /** The lines that are in no batch yet. */
  private open = { from: 0, lines: 0, text: '' };
  private timer: Timer | undefined;
  private sending: Promise<void> | undefined;
  /** After a failure, only the service's next announcement leads to another attempt. */
  private hasFailed = false;

  constructor(
    private readonly bus: Pick<Bus, 'request' | 'subscribe'>,
    private readonly dependencies: ProxyDependencies,
  ) {
    this.announcements = bus.subscribe(logReadySubject, () => void this.flush());
    this.dropped = new Counter({
      name: 'nestor_ingress_access_log_dropped_total',
      help: 'Lines of the access log that were dropped, because the log service did not take them in time',
      registers: [dependencies.metrics],
    });
  }

  readonly add = (entry: AccessEntry): void => {
    this.open.text += formatLine(entry);
    this.open.lines++;
    if (this.open.text.length >= batchBytes) this.closeBatch();
    this.schedule();
  };

  async stop(): Promise<void> {
    this.announcements.close();
    await waitAtMost(
      this.dependencies.clock,
      stopMs,
      this.flush().then(() => this.flush()),
    );
    this.stopping.abort(new Error('the ingress has stopped'));
    this.timer?.cancel();
  }

  private schedule(): void {
    if (this.hasFailed || this.open.lines + this.batches.length === 0 || this.stopping.signal.aborted) return;
    this.timer ??= this.dependencies.clock.setTimer(collectMs, () => {
      this.timer = undefined;
      void this.flush();
    });
  }

  private closeBatch(): void {
    const { from, lines, text } = this.open;
    if (lines === 0) return;
    this.batches.push({ from, lines, entries: Buffer.from(text) });
    this.open = { from: from + text.length, lines: 0, text: '' };
    if (this.batches.length > maximumBatches) this.dropped.inc(this.batches.shift()!.lines);
  }

  /** Never rejects. */
  private flush(): Promise<void> {
    return (this.sending ??= this.sendBatches()
      .catch((error: unknown) => {
        const cause = errorMessage(error);
        if (!this.hasFailed) this.dependencies.logger.warn({ cause }, 'the access log waits for the log service');
        this.hasFailed = true;
      })
      .finally(() => {
        this.sending = undefined;
        this.schedule();
      }));
  }

  private async sendBatches(): Promise<void> {
    if (this.batches.length === 0) this.closeBatch();
    for (let [batch] = this.batches; batch !== undefined; [batch] = this.batches) {
      const { from, entries } = batch;
      const data = (await compress(entries, { level: 1 })).toString('base64');
      const request: LogRequest = { batches: [{ source: this.source, from, to: from + entries.length, data }] };
      await this.bus.request(subject, request, { deadlineMs: responseMs, signal: this.stopping.signal });
      if (this.batches[0] === batch) this.batches.shift();
      this.hasFailed = false;
    }
  }
}

function createSource(): LogSource {
  const id = randomUUID();
  const pod = `ingress-${nodeNameOf(hostname())}`;
  const workload = { kind: 'Component', name: 'ingress' };
  return { id, namespace: 'kube-system', pod, podUid: id, container: 'access', workload, labels: {} };
}

/** The result is printable ASCII. The level comes first, because the log service takes the first one that it finds in a line. */
function formatLine({ endedAt, ...entry }: AccessEntry): string {
  const fields = { level: entry.status >= 500 ? 'error' : 'info', ...entry };
  for (const name of Object.keys(loggedLengths) as (keyof typeof loggedLengths)[])
    fields[name] = fields[name].slice(0, loggedLengths[name]);
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return `${new Date(endedAt).toISOString()} stdout F ${JSON.stringify(fields).replace(/[^ -~]/g, escape)}\n`;
}
