import { type ChildProcess, spawn } from 'node:child_process';
import { getDefaultResultOrder } from 'node:dns';
import { type Lookup, type LookupOutcome } from './lookup';

/** libuv gives half of them to lookups. More would not fit the `pids_limit` of docker-compose.yml. */
const THREADS = 64;
const IDLE_MS = 60_000;

/** It kills itself, because a regular exit waits for the lookups that hang. */
const program = `
  const { lookup } = require('node:dns/promises');
  process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  process.on('message', ({ id, name, options }) =>
    lookup(name, options)
      .then((found) => ({ found }), (error) => ({ error: { ...error, message: error.message } }))
      .then((outcome) => process.send({ id, outcome })));`;

/** Looks up names in a child process that has more threads. The child starts on demand, and ends after a minute without work. */
export class LookupHelper {
  private child: ChildProcess | undefined;
  private readonly requests = new Map<number, (outcome: LookupOutcome) => void>();
  private nextId = 0;
  private idleTimer: NodeJS.Timeout | undefined;

  /** If the child fails, the outcome is the temporary error `EAI_AGAIN`, and the next lookup starts another child. */
  readonly lookup: Lookup = (name, options) =>
    new Promise((resolve) => {
      clearTimeout(this.idleTimer);
      this.child ??= this.start();
      const id = this.nextId++;
      this.requests.set(id, resolve);
      // Otherwise the child could not be started, and its `error` event follows.
      if (!this.child.connected) return;
      this.child.channel?.ref();
      this.child.send({ id, name, options });
    });

  private start(): ChildProcess {
    const child = spawn(process.execPath, [`--dns-result-order=${getDefaultResultOrder()}`, '--eval', program], {
      env: { ...process.env, NODE_OPTIONS: '', UV_THREADPOOL_SIZE: String(THREADS) },
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      windowsHide: true,
    });
    child.on('message', ({ id, outcome }: { id: number; outcome: LookupOutcome }) => this.settle(id, outcome));
    child.on('error', (error) => this.end(child, error.message));
    child.on('exit', (code, signal) => this.end(child, `it has ended with ${signal ?? `code ${code}`}`));
    child.unref();
    return child;
  }

  private settle(id: number, outcome: LookupOutcome): void {
    const { child, requests } = this;
    requests.get(id)?.(outcome);
    requests.delete(id);
    if (requests.size > 0 || child === undefined) return;
    child.channel?.unref();
    clearTimeout(this.idleTimer);
    this.idleTimer = setTimeout(() => this.end(child, 'it was idle'), IDLE_MS).unref();
  }

  private end(child: ChildProcess, reason: string): void {
    if (child !== this.child) return;
    this.child = undefined;
    child.kill('SIGKILL');
    const error = { code: 'EAI_AGAIN', message: `the helper process for name lookups has failed: ${reason}` };
    for (const id of this.requests.keys()) this.settle(id, { error });
  }
}
