import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import { freePort } from '../../tools/free-ports';

/** Whether `nats-server` is installed. Otherwise the suite is reported as skipped; in CI it fails. */
export function hasNatsServer(): boolean {
  const isInstalled = spawnSync('nats-server', ['--version']).error === undefined;
  if (!isInstalled && process.env.CI !== undefined) throw new Error('nats-server is not installed');
  // eslint-disable-next-line no-console
  if (!isInstalled) console.warn('SKIPPED: nats-server is not installed, the NATS transport is not tested');
  return isInstalled;
}

/** A real broker on a free port, which can be killed and restarted. */
export class NatsServer {
  private child: ChildProcess | undefined;

  private constructor(
    readonly port: number,
    private readonly args: readonly string[],
    private readonly host: string,
  ) {}

  /** @param configure writes a configuration for a port, and returns its path. Default: a broker without authentication */
  static async start(configure?: (port: number) => string, host = '127.0.0.1'): Promise<NatsServer> {
    const port = await freePort();
    const args = configure === undefined ? ['-a', host, '-p', String(port)] : ['-c', configure(port)];
    const server = new NatsServer(port, args, host);
    await server.start();
    return server;
  }

  get url(): string {
    return `nats://${this.host}:${this.port}`;
  }

  async start(): Promise<void> {
    this.child = spawn('nats-server', this.args, { stdio: 'ignore' });
    for (let attempt = 0; !(await isOpen(this.port, this.host)); attempt++) {
      if (attempt > 500) throw new Error('nats-server does not start');
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }

  reload(): void {
    this.child?.kill('SIGHUP');
  }

  pause(): void {
    this.child?.kill('SIGSTOP');
  }

  async stop(): Promise<void> {
    const { child } = this;
    this.child = undefined;
    if (child === undefined || child.exitCode !== null) return;
    const exited = once(child, 'exit');
    child.kill('SIGKILL');
    await exited;
  }
}

function isOpen(port: number, host: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = net.connect(port, host);
    socket.once('connect', () => socket.end(() => resolve(true)));
    socket.once('error', () => resolve(false));
  });
}
