import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { removeDirectory } from '#host';
import { healthPorts, sharingProcesses } from '#cluster';
import { type Problem } from '#diagnosis';
import { type ClusterStatus } from '../../apps/server';
import { removeCgroups } from '../engine/network/machine';
import { NamespaceLab } from '../engine/network/namespace-lab';
import { eventually } from '../tools/eventually';
import { kubectlPath } from '../tools/kubernetes-clients';
import { errorWithLogs, logTail } from '../tools/logs';
import { linkDocumentedPrograms } from './documented-programs';

const checkout = join(__dirname, '../..');
const SERVER_ROOT = '/var/lib/nestor';
/** Three servers start on two busy cores. */
export const START_MS = 200_000;

/** FS_IOC_SHUTDOWN with the flag NOLOGFLUSH: the file system writes nothing more, not even its journal. xfstests simulates crashes so. */
const SHUT_DOWN_DISK = `perl -e 'open(my $disk, "<", "/var/lib") or die $!; ioctl($disk, 0x8004587d, my $flags = pack("L", 2)) or die $!'`;

/** Distributions boot without this module. The stand-in for `modprobe` brings it back. */
const UNLOAD_BR_NETFILTER = `for sysctl in /proc/sys/net/bridge/bridge-nf-call-*; do echo 0 >$sysctl; done
mount -t tmpfs -o ro none /proc/sys/net/bridge`;

/** Selects a problem by its ID, and optionally by the name of its subject and by some of its parameters. */
type ProblemPattern = Pick<Problem, 'id'> & Partial<Pick<Problem, 'params'>> & { readonly subject?: string };

export interface LabOptions {
  /** Each /var/lib is an ext4 file system of its own, so that `cutPower` works. `path` then needs a host that runs. */
  readonly hasDisks?: boolean;
  /** The oldest supported NATS. The other programs of Debian 12, on which the gate runs, are the oldest anyway. */
  readonly hasOldestVersions?: boolean;
  /** Default: `8G`. */
  readonly diskSize?: string;
}

/** A shell command on a host. */
export class HostCommand {
  /** Standard output, and both outputs together. */
  stdout = '';
  output = '';
  readonly exitCode: Promise<number | null>;

  constructor(private readonly child: ChildProcess) {
    child.stdout?.setEncoding('utf8').on('data', (text: string) => ((this.stdout += text), (this.output += text)));
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.output += text));
    this.exitCode = once(child, 'close').then(([code]) => code as number | null);
  }

  /** Resolves with the first match in the output. Rejects if the command ends without one. */
  async printed(pattern: RegExp): Promise<string> {
    let hasEnded = false;
    void this.exitCode.then(() => (hasEnded = true));
    await eventually(() => {
      if (!hasEnded && !pattern.test(this.output)) throw new Error(`no ${pattern} in:\n${this.output}`);
    }, START_MS);
    const [found] = pattern.exec(this.output) ?? [];
    if (found === undefined) throw new Error(`the command has ended without ${pattern}:\n${this.output}`);
    return found;
  }

  /** `nsenter` stops itself when its child is stopped, and would then never reap it. */
  resume(): void {
    this.child.kill('SIGCONT');
  }

  /** Signals the command, which is the child of `nsenter`, and resolves with its exit code. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const { pid, exitCode, signalCode } = this.child;
    if (exitCode === null && signalCode === null) {
      const child = Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
      if (child > 0) process.kill(child, signal);
    }
    return this.exitCode;
  }
}

/**
 * Empty machines on one network, for `nestor server`. Each has its own network, processes, mounts, host name and /var/lib, and `nestor`
 * and `kubectl` in its PATH, with stand-ins for `sudo`, `systemctl`, `journalctl` and `modprobe`. Commands start in the checkout.
 * Nestor itself finds only the programs of docs/reference/host.md, those in the host's /run/programs, and what a command puts before PATH.
 *
 *     switch ─┬─ host1 10.0.0.11
 *             ├─ host2 10.0.0.12
 *             └─ …
 */
export class ServersLab extends NamespaceLab {
  /** The supervisors that `init`, `join` and `startServer` have started, by host. */
  readonly supervisors = new Map<string, HostCommand>();
  private readonly clusterNames = new Set<string>();

  private constructor(
    readonly hosts: readonly string[],
    private readonly options: LabOptions,
  ) {
    super();
  }

  /** @param count up to nine */
  static create(count: number, options: LabOptions = {}): Promise<ServersLab> {
    const hosts = Array.from({ length: count }, (_, index) => `host${index + 1}`);
    return new ServersLab(hosts, options).setUp();
  }

  static ipOf(host: string): string {
    return `10.0.0.1${host.slice(-1)}`;
  }

  /** Where this process sees a file in the data directory of a host's server. */
  path(host: string, ...parts: string[]): string {
    if (this.options.hasDisks) return join(this.machine(host).root, SERVER_ROOT, ...parts);
    return join(this.directory, host, 'lib/nestor', ...parts);
  }

  /** Starts a shell command, which ends with its host at the latest. Begin it with `exec` to send it signals. */
  start(host: string, command: string): HostCommand {
    const [program, ...prefix] = this.machine(host).prefix;
    const env = {
      PATH: [
        join(this.directory, 'entry'),
        join(this.directory, 'bin'),
        dirname(process.execPath),
        process.env['PATH'],
      ].join(':'),
      HOME: join(this.directory, host),
      KUBECONFIG: `${SERVER_ROOT}/kubeconfig`,
      NODE_OPTIONS: process.env['NODE_OPTIONS'],
    };
    return new HostCommand(
      spawn(program, [...prefix, 'sh', '-ec', `cd '${checkout}'\n${command}`], {
        env,
        stdio: ['ignore', 'pipe', 'pipe'],
      }),
    );
  }

  /** Runs a shell command, and resolves with its standard output. Rejects with all output if it fails. */
  async sh(host: string, command: string): Promise<string> {
    const started = this.start(host, command);
    if ((await started.exitCode) !== 0) throw new Error(`${host}: ${command}: ${started.output}`);
    return started.stdout;
  }

  /** Starts the first server, and resolves with the token when it is ready. */
  async init(host: string, flags = ''): Promise<string> {
    const command = this.supervise(host, `init --address ${ServersLab.ipOf(host)} --foreground ${flags}`);
    return (await command.printed(/nestor1:\S+\n/)).trim();
  }

  /** Resolves when the server is ready. */
  async join(host: string, token: string, flags = ''): Promise<void> {
    await this.supervise(host, `join ${token} --foreground ${flags}`).printed(/ is ready/);
  }

  /** Makes servers of the hosts. @param flags of `nestor server init` */
  async formCluster(flags = '', [first = '', ...others] = this.hosts): Promise<void> {
    const token = await this.init(first, flags);
    for (const host of others) await this.join(host, token);
  }

  /** The `nestor node join` command that host1 prints, with a new token. */
  async workerCommand(): Promise<string> {
    return /nestor node join .*/.exec(await this.sh('host1', 'nestor token create'))![0];
  }

  /** The hosts that have this IPv4 address now. */
  async holdersOf(address: string, hosts = this.hosts): Promise<string[]> {
    const shown = await Promise.all(hosts.map((host) => this.must(host, 'ip -4 address show')));
    return hosts.filter((_, index) => shown[index]?.includes(` ${address}/`));
  }

  /** Resolves when an engine of its own runs on the host. */
  async startDocker(host: string): Promise<void> {
    await this.sh(host, 'mkdir -p /run/programs; ln -sf $(which docker iptables ip6tables) /run/programs');
    this.start(host, `exec dockerd --cgroup-parent /${this.namespace(host)} --storage-driver overlay2`);
    await eventually(() => this.sh(host, 'docker version'), START_MS);
  }

  /** Starts an existing server, as its systemd unit would. */
  startServer(host: string): void {
    this.supervise(host, 'run');
  }

  /** The pids of the store, the gateway and the controllers of a server, without repeats. */
  async controlPlanePids(host: string): Promise<string[]> {
    const ports = sharingProcesses.map((name) => `sport = :${healthPorts[name]}`).join(' or ');
    return [...new Set((await this.sh(host, `ss -Hltnp ${ports}`)).match(/(?<=pid=)\d+/g))];
  }

  /** What `nestor status` prints on the host, also if the cluster is not healthy. */
  async status(host: string): Promise<ClusterStatus> {
    const command = this.start(host, 'exec nestor status -o json');
    await command.exitCode;
    if (command.stdout === '') throw new Error(`${host}: nestor status: ${command.output}`);
    return JSON.parse(command.stdout) as ClusterStatus;
  }

  /** Resolves with the problem when `nestor status` on the host has it. */
  waitForProblem(host: string, { id, subject, params = {} }: ProblemPattern): Promise<Problem> {
    const isWanted = (problem: Problem): boolean =>
      problem.id === id &&
      problem.object.name === (subject ?? problem.object.name) &&
      Object.entries(params).every(([name, value]) => problem.params[name] === value);
    return eventually(async () => {
      const { causes = [], problems } = await this.status(host);
      const found = causes.find(isWanted);
      if (found === undefined) throw new Error(`${host} does not report ${id}, but:\n${problems.join('\n')}`);
      return found;
    }, START_MS / 2);
  }

  /** Resolves when `nestor status` succeeds on the host. */
  async waitUntilHealthy(host: string): Promise<void> {
    await eventually(() => this.sh(host, 'nestor status'), START_MS);
  }

  /** Kills all processes of a host, and keeps its disk. */
  async crash(host: string): Promise<void> {
    this.noteClusterNames();
    await this.machine(host).crash();
  }

  /** As `crash`, but the disk loses what was not synced, and other hosts hear nothing of the end. Needs `hasDisks`. */
  async cutPower(host: string): Promise<void> {
    // Without a disk of its own, the host's /var/lib is on a file system of this machine.
    if (!this.options.hasDisks) throw new Error('cutPower needs a lab with the option hasDisks');
    this.noteClusterNames();
    await this.setCable(host, 'down');
    await this.sh(host, `[ "$(stat -c %d /var/lib)" != "$(stat -c %d ${this.directory})" ]; ${SHUT_DOWN_DISK}`);
    await this.machine(host).crash();
    await this.setCable(host, 'up');
  }

  /** Boots a host that has crashed, without starting its server. */
  async boot(host: string): Promise<void> {
    await this.bootMachine(host, true);
    const units = join(this.directory, host, 'units');
    await this.sh(host, `mkdir -p ${units}/system /run/systemd/system; mount --bind ${units} /etc/systemd`);
    await this.machine(host).run('sh', '-ec', UNLOAD_BR_NETFILTER);
    if (this.options.hasDisks) await this.mountDisk(host);
  }

  /** Replaces a host by an empty one with the same name and address. */
  async reinstall(host: string): Promise<void> {
    await this.crash(host);
    for (const folder of ['lib/nestor', 'units']) await removeDirectory(join(this.directory, host, folder));
    rmSync(this.diskOf(host), { force: true });
    // The network namespace outlives a crash.
    await this.must(
      host,
      `nft flush ruleset; ip route flush dev lo; ip address flush dev lo dynamic
       for link in $(ip -brief link | sed 's/[@ ].*//' | grep -vxE 'lo|eth0'); do ip link delete $link || true; done`,
    );
    await this.boot(host);
  }

  async setPaused(host: string, isPaused: boolean): Promise<void> {
    await this.machine(host).signalAll(isPaused ? 'STOP' : 'CONT');
    if (!isPaused) this.supervisors.get(host)?.resume();
  }

  /** Replaces the address of a host. `ipOf` still returns the first one. */
  async setAddress(host: string, address: string): Promise<void> {
    await this.must(
      host,
      `ip -4 address flush dev eth0; ip address add ${address}/24 dev eth0; ip route replace default via 10.0.0.1`,
    );
  }

  /** Overwrites some bytes near the start of the log of a host's store. */
  async corruptStore(host: string): Promise<void> {
    await this.sh(
      host,
      `for log in ${SERVER_ROOT}/store/wal/*.wal; do echo garbage | dd of=$log bs=1 seek=80 conv=notrunc; done`,
    );
  }

  /** The last lines of the logs of all servers. */
  logs(lines = 10): string {
    const tail = (name: string, text: string): string => logTail(name, text, lines);
    const ofProcesses = this.hosts.flatMap((host) => {
      const folder = this.path(host, 'server/logs');
      const files = existsSync(folder) ? readdirSync(folder) : [];
      return files.map((file) => tail(`${host} ${file}`, readFileSync(join(folder, file), 'utf8')));
    });
    const journals = this.hosts.map((host) => join(this.directory, host, 'units/journal')).filter(existsSync);
    return [
      ...journals.map((file) => tail(file, readFileSync(file, 'utf8'))),
      ...[...this.supervisors].map(([host, { output }]) => tail(host, output)),
      ...ofProcesses,
    ].join('\n');
  }

  readonly throwWithLogs = (error: unknown): never => {
    throw errorWithLogs(error, this.logs());
  };

  override async destroy(): Promise<void> {
    this.noteClusterNames();
    await super.destroy();
    // The hosts share the cgroups of this machine.
    for (const hierarchy of ['', ...readdirSync('/sys/fs/cgroup')]) {
      for (const name of this.clusterNames) {
        const cgroup = join('/sys/fs/cgroup', hierarchy, `nestor-${name}`);
        if (existsSync(cgroup)) await eventually(() => removeCgroups(cgroup));
      }
    }
  }

  private diskOf(host: string): string {
    return join(this.directory, host, 'disk.img');
  }

  private async mountDisk(host: string): Promise<void> {
    const disk = this.diskOf(host);
    if (!existsSync(disk))
      await this.sh(
        host,
        `truncate -s ${this.options.diskSize ?? '8G'} ${disk}; mkfs.ext4 -q -E nodiscard,lazy_itable_init,lazy_journal_init ${disk}`,
      );
    // The kernel unmounts the disk of a crashed host in the background.
    await eventually(() => this.sh(host, `[ -z "$(losetup --associated ${disk})" ]`), START_MS);
    await this.sh(host, `mount -o loop,noinit_itable ${disk} /var/lib`);
  }

  private noteClusterNames(): void {
    for (const file of [...this.machines.keys()].map((host) => this.path(host, 'cluster.json')).filter(existsSync))
      this.clusterNames.add((JSON.parse(readFileSync(file, 'utf8')) as { name: string }).name);
  }

  private supervise(host: string, args: string): HostCommand {
    const command = this.start(host, `exec nestor server ${args}`);
    this.supervisors.set(host, command);
    return command;
  }

  protected async build(): Promise<void> {
    mkdirSync(join(this.directory, 'bin'));
    symlinkSync(join(checkout, 'bin/nestor'), join(this.directory, 'bin/nestor'));
    symlinkSync(await kubectlPath('v36'), join(this.directory, 'bin/kubectl'));
    for (const name of ['sudo', 'systemctl', 'journalctl', 'modprobe'])
      symlinkSync(join(__dirname, 'stand-ins', name), join(this.directory, 'bin', name));
    linkDocumentedPrograms(join(this.directory, 'programs'), this.options.hasOldestVersions ?? false);
    mkdirSync(join(this.directory, 'entry'));
    const entry = `#!/bin/sh\nlab=${this.directory}\nPATH=\${PATH%%$lab/entry:*}$lab/bin:$lab/programs:/run/programs exec $lab/bin/nestor "$@"`;
    writeFileSync(join(this.directory, 'entry/nestor'), entry, { mode: 0o755 });
    await this.addSwitch();
    for (const host of this.hosts) {
      await this.add(host);
      await this.plug(host, ServersLab.ipOf(host), '10.0.0.1');
      await this.boot(host);
    }
  }
}
