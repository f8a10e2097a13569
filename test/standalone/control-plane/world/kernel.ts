import { PriorityHeap } from '../../../../apps/scheduler/src/priority-heap';
import { Random } from '../../../../libs/testing/src/random';

const realSetImmediate = setImmediate;
/** Node runs all microtasks between two immediates, so many events can share one turn of the real event loop. */
const EVENTS_PER_TURN = 1_000;
/** Ends a run in which something spins. Others need less than a tenth of it. */
const MAX_EVENTS = 20_000_000;
const EPOCH_MS = Date.UTC(2030, 0, 1);

/** `simulation` means that code has left the simulated world, so that the seed might not repeat. */
export type Invariant =
  | 'linearizable'
  | 'members-agree'
  | 'one-leader'
  | 'one-pod-per-identity'
  | 'unique-addresses'
  | 'jobs-count-once'
  | 'caches-agree'
  | 'converges'
  | 'falls-quiet'
  | 'no-crash'
  | 'bus-permissions'
  | 'simulation';

export interface Violation {
  readonly invariant: Invariant;
  readonly message: string;
  readonly atMs: number;
}

export interface Event {
  readonly at: number;
  readonly order: number;
  readonly owner: Process;
  /** Undefined if the event is cancelled. */
  action: (() => void) | undefined;
}

let running: Process | undefined;

/** The process whose event, or one of its microtasks, is running. Undefined outside the simulation. */
export function findRunningProcess(): Process | undefined {
  return running;
}

export function runningProcess(): Process {
  if (running === undefined) throw new Error('simulated code was called by the real event loop');
  return running;
}

/** Runs synchronous work with the real clock, randomness and files. */
export function outsideSimulation<T>(work: () => T): T {
  const interrupted = running;
  running = undefined;
  try {
    return work();
  } finally {
    running = interrupted;
  }
}

export class Machine {
  isOn = true;
  wallOffsetMs = 0;
  /** Small files that programs only read, by path. */
  readonly files = new Map<string, string>();

  /** @param clockRate how many milliseconds its clocks count in a true one */
  constructor(
    readonly name: string,
    readonly address: string,
    readonly clockRate = 1,
  ) {}
}

/** One life of a program. Processes must share no promise, or one would run during the event of another. */
export class Process {
  state: 'running' | 'paused' | 'dead' = 'running';
  /** The same in each life. */
  readonly name: string;
  readonly random: Random;
  /** What the operating system does when the process ends. */
  readonly cleanUps = new Set<() => void>();
  private readonly startedAt: number;
  private readonly overdue: Event[] = [];

  constructor(
    readonly kernel: Kernel,
    readonly machine: Machine,
    program: string,
  ) {
    this.name = `${machine.name}/${program}`;
    this.random = kernel.random.fork();
    this.startedAt = kernel.now;
  }

  wallTime(): number {
    return Math.floor(EPOCH_MS + this.kernel.now * this.machine.clockRate + this.machine.wallOffsetMs);
  }

  monotonicTime(): number {
    return (this.kernel.now - this.startedAt) * this.machine.clockRate;
  }

  /** Runs `action` in this process after `ms` of true time: later if it is paused, and never if it has died. */
  after(ms: number, action: () => void): Event {
    return this.kernel.schedule(this, this.kernel.now + ms, action);
  }

  /** Takes an event that is due. */
  dispatch(event: Event): void {
    if (this.state === 'running') event.action?.();
    else if (this.state === 'paused') this.overdue.push(event);
  }

  pause(): void {
    if (this.state === 'running') this.state = 'paused';
  }

  resume(): void {
    if (this.state !== 'paused') return;
    this.state = 'running';
    for (const event of this.overdue.splice(0)) this.kernel.enqueue(event);
  }

  kill(): void {
    if (this.state === 'dead') return;
    this.state = 'dead';
    for (const cleanUp of this.cleanUps) cleanUp();
  }

  assertIsRunning(): void {
    if (running !== this) this.kernel.fail('simulation', `code of ${this.name} ran in an event of ${running?.name}`);
  }
}

/** Runs the events of all processes in the order of their time. An event takes no time, and includes all microtasks that it causes. */
export class Kernel {
  /** True time since the start, in milliseconds. */
  now = 0;
  violation: Violation | undefined;
  readonly random: Random;
  /** Runs the scenario, and what the network and the machines do. No fault affects it. */
  readonly director: Process;
  /** How often each notable thing has happened. */
  readonly counts = new Map<string, number>();
  private readonly queue = new PriorityHeap(isEarlier);
  private scheduled = 0;
  private isOver = false;

  /** @param print gets the lines of the trace */
  constructor(
    readonly seed: number,
    private readonly print?: (line: string) => void,
  ) {
    this.random = new Random(seed);
    this.director = new Process(this, new Machine('laptop', '192.0.2.100'), 'director');
  }

  get isTracing(): boolean {
    return this.print !== undefined;
  }

  schedule(owner: Process, at: number, action: () => void): Event {
    const event = { at, order: this.scheduled++, owner, action };
    this.enqueue(event);
    return event;
  }

  enqueue(event: Event): void {
    this.queue.push(event);
  }

  trace(describe: () => string): void {
    if (this.print === undefined) return;
    const line = `${(this.now / 1000).toFixed(4).padStart(9)} ${running?.name.padEnd(20)} ${describe()}`;
    outsideSimulation(() => this.print?.(line));
  }

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }

  /** Ends the run after the current event. It does not throw, because the product might catch that. */
  fail(invariant: Invariant, message: string): void {
    this.violation ??= { invariant, message, atMs: this.now };
    this.isOver = true;
  }

  /** Resolves when the scenario has ended, or at the first violation. */
  async run(scenario: () => Promise<void>): Promise<void> {
    const crash = (error: unknown): void =>
      this.fail('no-crash', `${running?.name}: ${error instanceof Error ? error.stack : String(error)}`);
    process.on('uncaughtException', crash).on('unhandledRejection', crash);
    this.director.after(0, () => void scenario().then(() => (this.isOver = true)));
    while (!this.isOver) await this.runTurn();
    process.off('uncaughtException', crash).off('unhandledRejection', crash);
  }

  private runTurn(): Promise<void> {
    for (let count = 0; count < EVENTS_PER_TURN; count++) realSetImmediate(this.runEvent);
    return new Promise((resolve) =>
      realSetImmediate(() => {
        running = undefined;
        if (this.scheduled > MAX_EVENTS) this.fail('falls-quiet', `the run has more than ${MAX_EVENTS} events`);
        const real = process.getActiveResourcesInfo().filter((type) => /Timeout|TCP|UDP|FSReq|Process/.test(type));
        if (real.length > 0) this.fail('simulation', `the real event loop has work: ${real.join(', ')}`);
        resolve();
      }),
    );
  }

  private readonly runEvent = (): void => {
    if (this.isOver) return;
    let event = this.queue.pop();
    while (event !== undefined && event.action === undefined) event = this.queue.pop();
    if (event === undefined) return this.fail('simulation', 'the scenario waits, but no event is left');
    this.now = Math.max(this.now, event.at);
    running = event.owner;
    running.dispatch(event);
  };
}

function isEarlier(a: Event, b: Event): boolean {
  return a.at === b.at ? a.order < b.order : a.at < b.at;
}

/** Resolves in the calling process after `ms` of true time. */
export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => runningProcess().after(ms, resolve));
}
