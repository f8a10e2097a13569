import { ApiError, type KubernetesClient, type Query } from '../../kubernetes';
import { LogDecoder, type LogSource } from './log-line';

export interface LogOptions {
  /** Only lines that are at most so old. */
  sinceSeconds?: number;
  /** The container's instance before its last restart. */
  previous: boolean;
}

/** The state of a container by its pod's status. */
export interface ContainerState {
  /** Identifies one start of the container; undefined before the first. */
  instance?: string;
  isRunning: boolean;
}

interface LogTarget {
  add(source: LogSource, lines: readonly { time: number; text: string }[]): void;
  fail(source: LogSource, message: string): void;
}

/** With how many of the latest lines a log begins. */
const tailLines = 1000;
/** The pause before a log is opened again, after a restart or a broken connection. */
const retryMs = 2000;

/**
 * Follows the log of one container. The server ends the stream when the container stops; the next instance has a new log.
 * After a broken connection the log continues at the time of the last line, without repeating lines.
 */
export class ContainerLog {
  private readonly controller = new AbortController();
  private state: ContainerState = { isRunning: false };
  private isOpen = false;
  /** The instance whose log has been read completely, or cannot be read. */
  private finished: string | undefined;
  /** The time of the latest line, and how many lines have this time: a new stream repeats these. */
  private last = { time: 0, count: 0 };
  private cancelRetry: (() => void) | undefined;
  private onFinished: (() => void) | undefined;

  constructor(
    private readonly client: KubernetesClient,
    private readonly namespace: string,
    readonly source: LogSource,
    private readonly options: LogOptions,
    private readonly target: LogTarget,
  ) {}

  update(state: ContainerState): void {
    this.state = state;
    const hasMore = state.instance !== undefined && (state.isRunning || state.instance !== this.finished);
    if (hasMore && !this.isOpen && this.cancelRetry === undefined) void this.read();
  }

  /** The pod has been deleted: reads the rest of its log, and then calls `onFinished`. */
  finish(onFinished: () => void): void {
    this.cancelRetry?.();
    if (this.isOpen) this.onFinished = onFinished;
    else onFinished();
  }

  /** Ends the stream at once. */
  stop(): void {
    this.controller.abort();
    this.cancelRetry?.();
  }

  private async read(): Promise<void> {
    const { instance } = this.state;
    const { signal } = this.controller;
    const decoder = new LogDecoder();
    this.isOpen = true;
    /** What the stream repeats of the one before. */
    const skip = { ...this.last };
    const add = (lines: { time: number; text: string }[]): void => {
      const fresh = lines.filter(({ time }) => !(time < skip.time || (time === skip.time && skip.count-- > 0)));
      for (const { time } of fresh) {
        if (time === this.last.time) this.last.count += 1;
        else if (time > this.last.time) this.last = { time, count: 1 };
      }
      if (fresh.length > 0) this.target.add(this.source, fresh);
    };
    try {
      await this.client.stream(logPath(this.namespace, this.source.pod), {
        query: this.query(),
        signal,
        onText: (text) => add(decoder.push(text)),
      });
      this.finished = instance;
    } catch (error) {
      const isRefused = error instanceof ApiError && error.code >= 400 && error.code < 500;
      if (isRefused) {
        this.finished = instance;
        // A short-lived pod may be deleted before its log is requested.
        if (error.code !== 404) this.target.fail(this.source, error.message);
      }
    }
    if (signal.aborted) return;
    add(decoder.flush());
    this.isOpen = false;
    if (this.onFinished) return this.onFinished();
    if (this.options.previous) return;
    this.cancelRetry = this.client.environment.clock.after(retryMs, () => {
      this.cancelRetry = undefined;
      this.update(this.state);
    });
  }

  private query(): Query {
    const { previous, sinceSeconds } = this.options;
    const query = { container: this.source.container, timestamps: true, follow: !previous, previous };
    if (this.last.time === 0) return { ...query, sinceSeconds, tailLines };
    // `sinceTime` has a precision of seconds, so the stream repeats the lines of the last one.
    return { ...query, sinceTime: `${new Date(this.last.time).toISOString().slice(0, 19)}Z` };
  }
}

export function logPath(namespace: string, pod: string): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/log`;
}
