import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type Clock, errorMessage, getOrCreate, type Timer } from '#machinery';
import { type Logger } from '#telemetry';
import { type ConnectionOrigin, RuntimeError } from './container-runtime';

const connectTimeoutMs = 30_000;
/** A dialer waits this long for the next connection, because starting a process takes far longer than connecting. */
const idleMs = 5000;

/**
 * Connects to a loopback port for each message, IPv4 first, and passes the socket to its parent. A socket stays in the network
 * namespace in which it was created. It is paused, so that the greeting of a server is left for the parent.
 */
const dialerScript = `
const dial = (id, port, [host, ...others], firstError) => {
  const socket = new (require('node:net').Socket)().pause().connect(port, host);
  socket.setTimeout(${connectTimeoutMs}, () => socket.destroy(new Error('connecting to ' + host + ' timed out')));
  socket.once('connect', () => process.send({ id }, socket.setTimeout(0)));
  socket.once('error', ({ message }) =>
    others.length > 0 ? dial(id, port, others, message) : process.send({ id, error: firstError }));
};
process.on('message', ({ id, port }) => dial(id, port, ['127.0.0.1', '::1'])).on('disconnect', () => process.exit());
`;

export interface RunningSandbox {
  readonly id: string;
  /** Undefined on the host's network. */
  readonly ip: string | undefined;
  /** Finds the process that holds the network namespace. Rejects if it is not on this machine. */
  readonly findPid: () => Promise<number>;
}

/** Implements `ContainerRuntime.portForward`. */
export class PodPorts {
  /** By sandbox ID. */
  private readonly dialers = new Map<string, LoopbackDialer>();

  constructor(
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {}

  async connect({ id, ip, findPid }: RunningSandbox, port: number, origin: ConnectionOrigin): Promise<Socket> {
    if (!Number.isInteger(port) || port < 1 || port > 65_535)
      throw new RuntimeError('invalid-argument', `${port} is not a port between 1 and 65535`);
    if (origin === 'node' && ip !== undefined) return this.connectFromNode(ip, port);
    try {
      const pid = await findPid();
      const start = (): LoopbackDialer => new LoopbackDialer(pid, this.clock, () => this.dialers.delete(id));
      return await getOrCreate(this.dialers, id, start).dial(port);
    } catch (error) {
      if (ip === undefined) throw error;
      if (!(error instanceof RuntimeError && error.code === 'invalid-argument'))
        this.logger.warn({ err: error, sandboxId: id }, "cannot enter the pod's network: forwarding from the node");
      // The server may listen only on the pod's address, or in a network stack of its own, as with gVisor.
      return this.connectFromNode(ip, port).catch((second: unknown) => {
        throw new RuntimeError('invalid-argument', `${errorMessage(error)}; ${errorMessage(second)}`);
      });
    }
  }

  /** Established connections stay open. */
  close(): void {
    for (const dialer of this.dialers.values()) dialer.end('the runtime is closed');
  }

  private async connectFromNode(host: string, port: number): Promise<Socket> {
    const socket = connect({ host, port, allowHalfOpen: true });
    const timer = this.clock.setTimer(connectTimeoutMs, () =>
      socket.destroy(new Error(`connecting to ${host}:${port} timed out after ${connectTimeoutMs / 1000} s`)),
    );
    try {
      await once(socket, 'connect');
      return socket;
    } catch (error) {
      throw new RuntimeError('invalid-argument', errorMessage(error));
    } finally {
      timer.cancel();
    }
  }
}

/** A process that runs `dialerScript` in the network namespace of a pod. */
class LoopbackDialer {
  private readonly child: ChildProcess;
  private readonly waiting = new Map<number, { resolve(socket: Socket): void; reject(error: Error): void }>();
  private lastId = 0;
  private idleTimer: Timer | undefined;
  private hasEnded = false;

  constructor(
    pid: number,
    clock: Clock,
    private readonly onEnd: () => void,
  ) {
    this.child = spawn('nsenter', ['-t', String(pid), '-n', process.execPath, '-e', dialerScript], {
      env: { ...process.env, NODE_OPTIONS: undefined, NODE_EXTRA_CA_CERTS: undefined },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    let problem = '';
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => (problem += text));
    this.child.on('error', (error) => this.end(`cannot run nsenter: ${error.message}`));
    this.child.once('close', (code, signal) => this.end(problem.trim() || `nsenter ended with ${code ?? signal}`));
    this.child.on('message', ({ id, error }: { id: number; error?: string }, socket: Socket | undefined) => {
      const request = this.waiting.get(id);
      if (request === undefined) return void socket?.destroy();
      this.waiting.delete(id);
      if (socket) request.resolve(Object.assign(socket, { allowHalfOpen: true }));
      else request.reject(new RuntimeError('invalid-argument', error ?? 'the connection was closed'));
      if (this.waiting.size === 0) this.idleTimer = clock.setTimer(idleMs, () => this.end('idle'));
    });
  }

  /** Rejects with `invalid-argument` if the port accepts no connection, and with `unavailable` if the process fails. */
  dial(port: number): Promise<Socket> {
    this.idleTimer?.cancel();
    return new Promise((resolve, reject) => {
      this.waiting.set(++this.lastId, { resolve, reject });
      this.child.send({ id: this.lastId, port });
    });
  }

  end(reason: string): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.idleTimer?.cancel();
    this.child.kill('SIGKILL');
    for (const request of this.waiting.values()) request.reject(new RuntimeError('unavailable', reason));
    this.waiting.clear();
    this.onEnd();
  }
}
