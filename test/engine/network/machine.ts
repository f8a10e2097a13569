import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '../../tools/eventually';

const run = promisify(execFile);
const CGROUPS = '/sys/fs/cgroup';

/** Script of the machine's first process. The machine has its own /run and /sys, so that the engine can use its default paths. */
const BOOT = `
hostname "$1"
mount -t proc proc /proc
mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/cgroup
mount --rbind ${CGROUPS} /run/cgroup
mount -t sysfs sysfs /sys
mount --rbind /run/cgroup ${CGROUPS}
`;
const DOCKER = `exec dockerd --data-root "$2/docker" --cgroup-parent "$3" --bridge none --ip6tables=false --storage-driver overlay2`;
/** The machine also has its own /var/lib and /var/log. The shell reaps orphans while it waits. */
const BARE = `mkdir -p "$2/lib" "$2/log"
mount --bind "$2/log" /var/log
mount --bind "$2/lib" /var/lib
mount --make-rshared /
touch /run/booted
while :; do sleep 3600 & wait; done`;

export interface MachineOptions {
  readonly name: string;
  /** Name of the machine's network namespace. */
  readonly network: string;
  /** Directory for the machine's disk and log; created if it does not exist. */
  readonly directory: string;
  /** Without a container engine. */
  readonly isBare?: boolean;
}

/**
 * A simulated machine with its own container engine, in its own network, PID, mount and UTS namespaces. Its processes end with
 * it.
 */
export class Machine {
  private constructor(
    private readonly options: MachineOptions,
    private readonly cgroup: string,
    private readonly init: ChildProcess,
    private readonly pid: number,
  ) {}

  /** Resolves when the container engine is available. */
  static async boot(options: MachineOptions): Promise<Machine> {
    const { name, network, directory, isBare = false } = options;
    mkdirSync(directory, { recursive: true });
    const cgroup = `/${network}`;
    const log = openSync(join(directory, 'dockerd.log'), 'a');
    const namespaces = ['--mount', '--pid', '--uts', '--fork', '--kill-child', '--propagation', 'private'];
    const script = BOOT + (isBare ? BARE : DOCKER);
    const init = spawn(
      'nsenter',
      [
        `--net=/run/netns/${network}`,
        'setpriv',
        '--pdeathsig',
        'KILL',
        'unshare',
        ...namespaces,
        'sh',
        '-ec',
        script,
        'boot',
        name,
        directory,
        cgroup,
      ],
      { stdio: ['ignore', log, log] },
    );
    closeSync(log);
    const machine = await eventually(() => {
      const children = readFileSync(`/proc/${init.pid}/task/${init.pid}/children`, 'utf8').trim();
      if (children === '') throw new Error(`${name} does not start`);
      return new Machine(options, cgroup, init, Number(children));
    });
    try {
      await eventually(
        () => (isBare ? machine.run('test', '-e', '/run/booted') : machine.run('docker', 'version')),
        60_000,
      );
      return machine;
    } catch (error) {
      await machine.powerOff();
      throw error;
    }
  }

  /** Command prefix that runs a program on this machine. The program ends with the process that started it. */
  get prefix(): [string, ...string[]] {
    const { pid } = this;
    return ['nsenter', `--target=${pid}`, '--mount', '--net', '--pid', '--uts', 'setpriv', '--pdeathsig', 'KILL'];
  }

  /** Where this process sees the machine's root directory, while the machine runs. */
  get root(): string {
    return `/proc/${this.pid}/root`;
  }

  /** Runs a program on this machine. Resolves to its output; rejects if it fails. */
  async run(...argv: string[]): Promise<string> {
    const [program, ...rest] = [...this.prefix, ...argv] as [string, ...string[]];
    return (await run(program, rest, { maxBuffer: 64 << 20 })).stdout;
  }

  /** Sends a signal to all processes of the machine. */
  signalAll(signal: 'STOP' | 'CONT'): Promise<string> {
    return this.run('sh', '-c', `kill -${signal} -1`);
  }

  /** Kills all processes of the machine. Its disk stays, for another boot. */
  async crash(): Promise<void> {
    if (this.init.exitCode === null && this.init.signalCode === null) {
      const ended = once(this.init, 'exit');
      this.init.kill('SIGKILL');
      await ended;
    }
    await eventually(() => {
      if (existsSync(`/proc/${this.pid}`)) throw new Error(`${this.options.name} still runs`);
    });
  }

  /** Kills all processes of the machine, and removes its cgroups and its directory. */
  async powerOff(): Promise<void> {
    await this.crash();
    for (const hierarchy of readdirSync(CGROUPS)) {
      const directory = join(CGROUPS, hierarchy, this.cgroup);
      // Its last processes may still be exiting.
      if (existsSync(directory)) await eventually(() => removeCgroups(directory));
    }
    execFileSync('rm', ['-rf', this.options.directory]);
  }
}

export function removeCgroups(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) removeCgroups(join(directory, entry.name));
  }
  rmdirSync(directory);
}
