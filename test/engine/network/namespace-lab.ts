import { type ChildProcess, type ChildProcessWithoutNullStreams, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRunCommand, type RunCommand } from '#host-network';
import { Machine } from './machine';

/** Whether this machine supports network namespaces. If not, the tests are reported as skipped, but fail in CI. */
export function canMakeNamespaces(): boolean {
  try {
    if (process.getuid?.() !== 0) throw new Error('not root');
    for (const argv of [
      ['ip', '-V'],
      ['nft', '--version'],
      ['busybox', 'true'],
    ]) {
      execFileSync(argv[0] as string, argv.slice(1), { stdio: 'ignore' });
    }
    execFileSync('unshare', ['--net', 'true'], { stdio: 'ignore' });
    return true;
  } catch (error) {
    if (process.env['CI'] !== undefined) throw error;
    // eslint-disable-next-line no-console
    console.warn(`SKIPPED: network tests need root, ip, nft and iptables (${String(error)})`);
    return false;
  }
}

/** A server over HTTP and UDP that responds with its name and the client's address. On `/stream` it echoes data with its name. */
const SERVER = `
const name = process.argv[1], port = Number(process.argv[2]);
const http = require('node:http').createServer((q, r) => {
  if (q.url !== '/stream') return r.end(name + ' ' + q.socket.remoteAddress.replace('::ffff:', ''));
  q.on('data', (line) => r.write(name + ':' + line)); q.on('end', () => r.end());
});
http.keepAliveTimeout = 1;
http.listen(port, () => {
  const udp = require('node:dgram').createSocket('udp4');
  udp.on('message', (m, f) => udp.send(name + ' ' + f.address, f.port, f.address));
  udp.bind(port, '0.0.0.0', () => console.log('ready'));
});`;

const CLIENT = `
const http = require('node:http');
const ask = () => new Promise((done) => {
  const request = http.get(process.argv[1], { agent: false, timeout: Number(process.argv[3]) }, (response) => {
    let text = ''; response.on('data', (part) => (text += part)); response.on('end', () => done(text));
  });
  request.on('timeout', () => { done('no response'); request.destroy(); });
  request.on('error', (error) => done(error.code));
});
(async () => { for (let i = 0; i < Number(process.argv[2]); i++) console.log(await ask()); })();`;

const CONNECT = `
const connect = (address) => new Promise((done) => {
  const [host, port] = address.split(':');
  const socket = require('node:net').connect({ host, port: Number(port), timeout: 500 });
  socket.on('close', () => done(false));
  socket.on('connect', () => { done(true); socket.destroy(); });
  socket.on('timeout', () => socket.destroy());
  socket.on('error', () => undefined);
});
Promise.all(process.argv.slice(1).map(connect)).then((all) => console.log(JSON.stringify(all)));`;

const UDP_CLIENT = `
const udp = require('node:dgram').createSocket('udp4');
udp.on('message', (m) => { console.log(String(m)); udp.close(); });
udp.on('error', (e) => { console.error(e.code); process.exit(1); });
udp.connect(Number(process.argv[2]), process.argv[1], () => udp.send('?'));
setTimeout(() => process.exit(2), 2000).unref();`;

/**
 * The base of all simulated networks. Each host is a network namespace, in which the lab runs commands, servers and clients. A host that
 * is booted is also a `Machine`, with its own processes and mounts.
 */
export abstract class NamespaceLab {
  private static count = 0;
  readonly directory = mkdtempSync(join(tmpdir(), 'nestor-lab-'));
  protected readonly machines = new Map<string, Machine>();
  private readonly prefix = `nl${process.pid}-${NamespaceLab.count++}`;
  private readonly namespaces: string[] = [];
  private readonly servers: ChildProcess[] = [];

  /** Adds the hosts, and starts what runs on them. */
  protected abstract build(): Promise<void>;

  /** Builds the lab, and destroys it if that fails. */
  protected async setUp(): Promise<this> {
    try {
      // Pods and PostgreSQL run as other users.
      chmodSync(this.directory, 0o711);
      await this.build();
      return this;
    } catch (error) {
      await this.destroy();
      throw error;
    }
  }

  /** Throws unless the host has been booted. */
  machine(host: string): Machine {
    const machine = this.machines.get(host);
    if (machine === undefined) throw new Error(`no machine ${host}`);
    return machine;
  }

  /** Disconnects a host from the switch, or connects it again. */
  async setCable(host: string, state: 'up' | 'down'): Promise<void> {
    await this.must('switch', `ip link set to-${host} ${state}`);
  }

  /** Returns a function that runs programs in a namespace. */
  run(where: string, timeoutMs = 10_000): RunCommand {
    return createRunCommand(timeoutMs, this.within(where));
  }

  /** Starts a program in a namespace. It ends with the lab at the latest. */
  spawn(where: string, argv: readonly string[]): ChildProcessWithoutNullStreams {
    return this.keep(spawn('ip', ['netns', 'exec', this.namespace(where), ...argv]));
  }

  /** Runs a shell command in a namespace. Resolves to its output; rejects if it fails. */
  async must(where: string, command: string): Promise<string> {
    const { code, stdout, stderr } = await this.run(where)(['sh', '-ec', command]);
    if (code !== 0) throw new Error(`${where}: ${command}: ${stderr}`);
    return stdout;
  }

  /** Resolves to the name of the server and the client address that it saw (`a 10.250.0.12`), an error code, or `no response`. */
  async get(from: string, address: string): Promise<string> {
    return (await this.getMany(from, address, 1))[0] ?? '';
  }

  /** As `get`, several times with a new connection each. */
  async getMany(from: string, address: string, times: number, timeoutMs = 2000): Promise<string[]> {
    const argv = [process.execPath, '-e', CLIENT, `http://${address}/`, String(times), String(timeoutMs)];
    const { stdout, stderr } = await this.run(from, 10_000 + timeoutMs)(argv);
    if (stdout === '') throw new Error(`the client in ${from} failed: ${stderr}`);
    return stdout.trim().split('\n');
  }

  /** For each address, such as `10.250.0.12:8080`: whether a TCP connection from the given namespace succeeds. */
  async reaches(from: string, addresses: readonly string[]): Promise<boolean[]> {
    const { stdout } = await this.run(from)([process.execPath, '-e', CONNECT, ...addresses]);
    return JSON.parse(stdout) as boolean[];
  }

  /** As `get`, over UDP. */
  async getUdp(from: string, ip: string, port: number): Promise<string> {
    const argv = [process.execPath, '-e', UDP_CLIENT, ip, String(port)];
    const { code, stdout, stderr } = await this.run(from)(argv);
    return code === 2 ? 'no response' : (stdout || stderr).trim();
  }

  /** Starts a long-lived request from `from` to `address`. */
  stream(from: string, address: string): ChildProcess {
    const script = `const r = require('node:http').request('http://${address}/stream', { method: 'POST' }, (a) => a.pipe(process.stdout));
      r.on('error', (e) => { console.log(e.code); process.exit(1); }); r.flushHeaders(); process.stdin.pipe(r);`;
    return this.startScript(from, script);
  }

  /** A UDP client that keeps its port. Each call sends a datagram and resolves to the response, or to `no response` after 300 ms. */
  udpClient(from: string, ip: string, port: number): () => Promise<string> {
    const script = `const udp = require('node:dgram').createSocket('udp4'); let timer;
      const say = (text) => { clearTimeout(timer); console.log(text); };
      udp.on('message', (m) => say(String(m)));
      process.stdin.on('data', () => { timer = setTimeout(() => say('no response'), 300); udp.send('?', ${port}, '${ip}'); });`;
    const client = this.startScript(from, script);
    return async () => {
      client.stdin.write('?');
      const [response] = (await once(client.stdout, 'data')) as [Buffer];
      return response.toString().trim();
    };
  }

  /** The name of a machine's network namespace. */
  protected namespace(name: string): string {
    return `${this.prefix}-${name}`;
  }

  /** Command prefix that runs a program in a host's network namespace. */
  protected within(host: string): [string, ...string[]] {
    return ['ip', 'netns', 'exec', this.namespace(host)];
  }

  /** Registers a process to be killed when the lab is destroyed. */
  protected keep<T extends ChildProcess>(child: T): T {
    this.servers.push(child);
    return child;
  }

  async destroy(): Promise<void> {
    await Promise.all([...this.machines.values()].map((machine) => machine.powerOff()));
    for (const server of this.servers.splice(0)) {
      if (server.exitCode !== null || server.signalCode !== null) continue;
      server.kill('SIGKILL');
      await once(server, 'exit');
    }
    for (const name of this.namespaces.splice(0)) execFileSync('ip', ['netns', 'delete', name]);
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** @param isBare without a container engine */
  protected async bootMachine(name: string, isBare = false): Promise<void> {
    const directory = join(this.directory, name);
    this.machines.set(name, await Machine.boot({ name, network: this.namespace(name), directory, isBare }));
  }

  protected async add(name: string): Promise<void> {
    execFileSync('ip', ['netns', 'add', this.namespace(name)]);
    this.namespaces.push(this.namespace(name));
    await this.must(name, 'ip link set lo up');
  }

  /** Connects `eth0` of `name` to the interface `hostEnd` of `host`. */
  protected async link(name: string, host: string, hostEnd: string): Promise<void> {
    await this.must(host, `ip link add ${hostEnd} type veth peer name eth0 netns ${this.namespace(name)}`);
    await this.must(host, `ip link set ${hostEnd} up`);
    await this.must(name, 'ip link set eth0 up');
  }

  /** Adds the namespace `switch`, with the bridge `br0`. */
  protected async addSwitch(): Promise<void> {
    await this.add('switch');
    await this.must('switch', 'ip link add br0 type bridge; ip link set br0 up');
  }

  /** Connects a host to the switch, whose end of the cable is `to-<host>`, and gives the host an address in a /24. */
  protected async plug(host: string, ip: string, router?: string): Promise<void> {
    await this.link(host, 'switch', `to-${host}`);
    await this.must('switch', `ip link set to-${host} master br0`);
    const route = router === undefined ? '' : `ip route add default via ${router}`;
    await this.must(host, `ip addr add ${ip}/24 dev eth0; ${route}`);
  }

  /** Starts a server on port 8080 that responds with the machine's name. */
  protected async serve(name: string): Promise<void> {
    await once(this.startScript(name, SERVER, name, '8080').stdout, 'data');
  }

  private startScript(host: string, script: string, ...args: string[]) {
    const [program, ...prefix] = this.within(host);
    const argv = [...prefix, process.execPath, '-e', script, ...args];
    return this.keep(spawn(program, argv, { stdio: ['pipe', 'pipe', 'inherit'] }));
  }
}
