import { type ChildProcess, fork } from 'node:child_process';
import { type Socket } from 'node:net';
import { type Readable } from 'node:stream';
import { type Clock } from '#machinery';
import { SupervisedProcess } from '#host';
import { type KeyValueStore } from '#store';
import { serveStore } from '#store/channel';
import { type Logger } from '#telemetry';
import { type FromWorker, type PlainMetrics, type Question, storeChannel, type ToWorker } from './messages';
import { type Credentials, type PlainConfig } from './plain-config';
import { type Taker } from './shared-port';

export interface WorkerOptions {
  readonly program: string;
  readonly config: () => PlainConfig;
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onReady: () => void;
  readonly onQuestion: (worker: Worker, question: Question) => void;
}

/** Pause before a worker is started again. */
const restartMs = 1_000;
/** Time between SIGTERM and SIGKILL, longer than a gateway waits for pending requests. */
const stopMs = 10_000;
const metricsMs = 5_000;
/** A worker that has not read any message for so long is replaced, because unread changes of the store take memory. */
const stuckMs = 30_000;

/** A process that serves connections of the API port. It is started again when it exits, and ends with this process. */
export class Worker implements Taker {
  private child: ChildProcess | undefined;
  isReady = false;
  /** Open connections. */
  load = 0;
  private readonly supervised: SupervisedProcess;
  private unread = 0;
  private readAt = 0;
  /** Connections on their way to the process, by rising ID. Node.js would leave them open forever if the process ended. */
  private readonly inTransit = new Map<number, Socket>();
  private lastId = 0;
  private readonly waiting: ((metrics: readonly PlainMetrics[]) => void)[] = [];

  constructor(private readonly options: WorkerOptions) {
    this.supervised = new SupervisedProcess({
      spawn: () => this.spawn(),
      onExit: (how) => options.logger.error({ how }, 'a worker of the gateway has ended; starting another'),
      backOff: { firstMs: restartMs, maxMs: restartMs },
      stopMs,
      clock: options.clock,
    });
  }

  start(): void {
    this.supervised.start();
  }

  stop(): Promise<void> {
    return this.supervised.stop();
  }

  private spawn(): ChildProcess {
    const { program, config, store, logger } = this.options;
    const start = { type: 'start', config: config(), logLevel: logger.level } as const;
    const child = fork(program, {
      serialization: 'advanced',
      stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
    });
    if (child.stdout) copyLines(child.stdout);
    this.child = child;
    this.unread = 0;
    this.load = 0;
    const release = serveStore(
      store,
      storeChannel({
        on: (event, listener) => child.on(event, listener),
        send: (message) => this.post(child, message),
      }),
    );
    child.on('message', (message: FromWorker) => this.receive(message));
    const ended = (): void => {
      this.isReady = false;
      release();
      this.closeInTransit(Infinity);
      this.resolveMetrics([]);
    };
    child.once('exit', ended).on('error', (error) => {
      // A process that could not be created does not exit.
      if (child.pid === undefined) ended();
      else logger.warn({ err: error }, 'cannot send to a worker of the gateway');
    });
    this.send(start);
    return child;
  }

  /** @returns false if the worker does not serve yet */
  take(socket: Socket): boolean {
    const { child } = this;
    if (!this.isReady || child === undefined) return false;
    this.load++;
    const id = ++this.lastId;
    this.inTransit.set(id, socket);
    child.send({ type: 'connection', id } satisfies ToWorker, socket, { keepOpen: true }, (error) => {
      if (error === null) return;
      this.load--;
      socket.destroy();
    });
    return true;
  }

  send(message: ToWorker): void {
    if (this.child !== undefined) this.post(this.child, message);
  }

  renew(credentials: Credentials): void {
    this.send({ type: 'credentials', credentials });
  }

  private post(child: ChildProcess, message: object): void {
    if (!child.connected || child.killed) return;
    const now = this.options.clock.monotonic();
    if (this.unread++ === 0) this.readAt = now;
    else if (now - this.readAt > stuckMs) {
      this.options.logger.error('a worker of the gateway does not read any more');
      child.kill('SIGKILL');
      return;
    }
    child.send(message, () => {
      this.unread--;
      this.readAt = this.options.clock.monotonic();
    });
  }

  /** Empty if the worker does not respond. */
  metrics(): Promise<readonly PlainMetrics[]> {
    if (!this.isReady) return Promise.resolve([]);
    return new Promise((resolve) => {
      const timer = this.options.clock.setTimer(metricsMs, () => this.resolveMetrics([]));
      this.waiting.push((metrics) => {
        timer.cancel();
        resolve(metrics);
      });
      if (this.waiting.length === 1) this.send({ type: 'metrics' });
    });
  }

  private receive(message: FromWorker): void {
    if (message.type === 'ready') {
      this.isReady = true;
      this.options.onReady();
    } else if (message.type === 'closed') this.load--;
    else if (message.type === 'taken') this.closeInTransit(message.id);
    else if (message.type === 'metrics') this.resolveMetrics(message.metrics);
    else if (message.type === 'question') this.options.onQuestion(this, message.question);
  }

  /** Closes the copies that this process has. The connections stay open as long as the worker has them. */
  private closeInTransit(lastId: number): void {
    for (const [id, socket] of this.inTransit) {
      if (id > lastId) return;
      socket.destroy();
      this.inTransit.delete(id);
    }
  }

  private resolveMetrics(metrics: readonly PlainMetrics[]): void {
    for (const respond of this.waiting.splice(0)) respond(metrics);
  }
}

/**
 * Copies whole lines to standard output, for the audit log with the path `-`. If the processes shared that output, their long lines
 * could be interleaved.
 */
function copyLines(output: Readable): void {
  let rest = '';
  output.setEncoding('utf8').on('data', (text: string) => {
    const end = text.lastIndexOf('\n') + 1;
    if (end === 0) {
      rest += text;
      return;
    }
    process.stdout.write(rest + text.slice(0, end));
    rest = text.slice(end);
  });
}
