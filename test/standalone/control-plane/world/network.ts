import { type Random } from '#testing';
import { type Kernel, type Machine, type Process, runningProcess } from './kernel';

/** TCP's retransmission timeout doubles from the first value to the second. */
const [FIRST_RETRANSMIT_MS, LONGEST_RETRANSMIT_MS] = [200, 6_400];

/** What can be lost although its connection works. */
export type Loss = 'raft message' | 'store response' | 'API write' | 'API response' | 'bus event';

/** The extra delay of packets from one process to another, in milliseconds. Infinity drops them. */
export type Obstacle = (from: Process, to: Process) => number;

interface Listener {
  readonly owner: Process;
  readonly accept: (connection: Connection<never, never>) => void;
}

export class Network {
  readonly machines: Machine[] = [];
  readonly obstacles = new Set<Obstacle>();
  /** Probabilities. */
  readonly losses = new Map<Loss, number>();
  readonly connections = new Set<Connection<never, never>>();
  private readonly listeners = new Map<string, Listener>();
  private readonly random: Random;

  /** @param latencyMs the mean between two machines */
  constructor(
    readonly kernel: Kernel,
    private readonly latencyMs: number,
  ) {
    this.random = kernel.random.fork();
  }

  /** How long a packet takes that is sent now. Infinity: it is dropped. */
  drawDelay(from: Process, to: Process): number {
    if (!from.machine.isOn || !to.machine.isOn) return Infinity;
    const meanMs = from.machine === to.machine ? 0.2 : this.latencyMs;
    let delayMs = meanMs * 2 * this.random.next();
    for (const obstacle of this.obstacles) delayMs += obstacle(from, to);
    return delayMs;
  }

  loses(what: Loss): boolean {
    if (!this.random.chance(this.losses.get(what) ?? 0)) return false;
    this.kernel.count(`lost: ${what}`);
    if (what.endsWith('response')) this.kernel.trace(() => `lost: ${what}`);
    return true;
  }

  /** Listens in the running process. @returns a function that stops listening */
  listen<Out, In>(port: number, accept: (connection: Connection<Out, In>) => void): () => void {
    const owner = runningProcess();
    const address = `${owner.machine.address}:${port}`;
    const stop = (): void => void this.listeners.delete(address);
    this.listeners.set(address, { owner, accept });
    owner.cleanUps.add(stop);
    return stop;
  }

  /** Connects the running process to `host:port`. Messages can be sent at once. A refusal closes the connection. */
  connect<Out, In>(address: string): Connection<Out, In> {
    const client = new Connection<Out, In>(this, runningProcess());
    const machine = this.machines.find((one) => address.startsWith(`${one.address}:`));
    const attempt = (): void => {
      if (client.isClosed) return;
      const listener = this.listeners.get(address);
      if (listener === undefined && machine?.isOn) return client.reset();
      if (listener === undefined || this.drawDelay(client.owner, listener.owner) === Infinity)
        return void client.owner.after(1_000, attempt);
      const server = new Connection<In, Out>(this, listener.owner);
      listener.owner.after(0, () => listener.accept(server as Connection<never, never>));
      server.establish(client);
      client.establish(server);
    };
    attempt();
    return client;
  }

  /** Sends one request on a new connection. Rejects with `CallError`. */
  call<Request, Response>(address: string, request: Request, timeoutMs: number): Promise<Response> {
    const connection = this.connect<Request, Response>(address);
    return new Promise<Response>((resolve, reject) => {
      connection.onMessage = resolve;
      connection.onClose = () => reject(new CallError(address, !connection.wasEstablished));
      setTimeout(connection.onClose, timeoutMs);
      connection.send(request);
    }).finally(() => connection.close());
  }
}

export class CallError extends Error {
  constructor(
    address: string,
    readonly isUnsent: boolean,
  ) {
    super(`no response from ${address}`);
  }
}

const FIN = Symbol('FIN');

/** One end of a TCP connection: messages arrive in order, and wait while packets are dropped. Receivers must not change them. */
export class Connection<Out, In> {
  isClosed = false;
  private peer: Connection<In, Out> | undefined;
  private readonly unsent: (Out | typeof FIN)[] = [];
  private lastArrival = 0;

  constructor(
    private readonly network: Network,
    readonly owner: Process,
  ) {
    owner.cleanUps.add(this.close);
    network.connections.add(this as unknown as Connection<never, never>);
  }

  onMessage(_message: In): void {}

  /** Called if the other end has closed the connection, or it was reset. */
  onClose(): void {}

  get wasEstablished(): boolean {
    return this.peer !== undefined;
  }

  establish(peer: Connection<In, Out>): void {
    this.peer = peer;
    this.transmit();
  }

  send(message: Out): void {
    this.owner.assertIsRunning();
    if (!this.isClosed) this.enqueue(message);
  }

  /** What was sent before still arrives, perhaps much later. */
  readonly close = (): void => {
    if (this.isClosed) return;
    this.isClosed = true;
    this.owner.cleanUps.delete(this.close);
    this.network.connections.delete(this as unknown as Connection<never, never>);
    this.enqueue(FIN);
  };

  reset(): void {
    this.owner.after(0.1, () => this.receive(FIN));
  }

  private enqueue(message: Out | typeof FIN): void {
    this.unsent.push(message);
    if (this.unsent.length === 1) this.transmit();
  }

  private transmit(timeoutMs = FIRST_RETRANSMIT_MS): void {
    const { peer, owner, network } = this;
    const { kernel } = network;
    if (peer === undefined || this.unsent.length === 0 || !owner.machine.isOn) return;
    const delayMs = network.drawDelay(owner, peer.owner);
    if (delayMs === Infinity)
      return void kernel.director.after(timeoutMs, () => this.transmit(Math.min(2 * timeoutMs, LONGEST_RETRANSMIT_MS)));
    if (peer.owner.state === 'dead') return this.reset();
    this.lastArrival = Math.max(this.lastArrival, kernel.now + delayMs);
    for (const message of this.unsent.splice(0))
      kernel.schedule(peer.owner, this.lastArrival, () => peer.receive(message));
  }

  private receive(message: In | typeof FIN): void {
    if (this.isClosed) return;
    if (message !== FIN) return this.onMessage(message);
    this.close();
    this.onClose();
  }
}
