import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { eventually } from '../tools/eventually';
import { execute, shell } from './shell';

const images = join(process.env['NESTOR_CACHE_DIR'] ?? '/var/cache/nestor-ci', 'virtual');
const results = join(process.env['NESTOR_TEST_RESULTS'] ?? join(__dirname, '../../test-results'), 'virtual-machines');
const BOOT_MS = 600_000;
/** The address of the test on the machines' network. */
export const TEST_ADDRESS = '10.0.0.1';

/** Old processors are emulated faster, because programs then avoid wide vectors and pointer authentication. */
const PLATFORMS = {
  amd64: { qemu: ['qemu-system-x86_64'], cpu: 'Westmere', console: 'ttyS0' },
  arm64: { qemu: ['qemu-system-aarch64', '-machine', 'virt'], cpu: 'cortex-a72', console: 'ttyAMA0' },
};
/** With `norandmaps`, QEMU translates a program once instead of at each start. */
const KERNEL_ARGUMENTS =
  `root=/dev/vda rw net.ifnames=0 mitigations=off norandmaps init_on_alloc=0 nowatchdog no_timer_check
  transparent_hugepage=never cryptomgr.notests loglevel=5
  systemd.ssh_auto=no systemd.default_timeout_start_sec=600`.split(/\s+/);
/** QEMU empties its caches at each switch between processes. */
const FEWER_TASK_SWITCHES = 'w- /sys/kernel/debug/sched/base_slice_ns - - - - 30000000';

export interface VirtualMachineOptions {
  /** The name that was given to `buildImage`. */
  readonly image: string;
  /** From 1 to 9. Machine 1 is host1, at 10.0.0.11. */
  readonly index: number;
  readonly kernelArguments?: readonly string[];
  /** Default: one, which is emulated with the least work. */
  readonly processors?: number;
  /** Changes the disk before the first boot, while it is mounted at `root`. */
  readonly prepare?: (root: string) => unknown;
}

/** A machine in QEMU, on the bridge br0 in the test's network namespace. It ends with the test's process at the latest. */
export class VirtualMachine {
  readonly name: string;
  readonly address: string;
  /** Has the console's output, the commands and, after `destroy`, the logs of the machine. */
  readonly logs: string;
  private readonly directory = mkdtempSync(join(tmpdir(), 'nestor-virtual-'));
  private readonly image: string;
  private readonly architecture: keyof typeof PLATFORMS;
  private qemu: ChildProcess | undefined;

  private constructor(private readonly options: VirtualMachineOptions) {
    this.name = `host${options.index}`;
    this.address = `10.0.0.1${options.index}`;
    this.logs = join(results, `${options.image}-${this.name}`);
    this.image = join(images, options.image);
    this.architecture = readFileSync(join(this.image, 'architecture'), 'utf8') as keyof typeof PLATFORMS;
  }

  /** Resolves when systemd has started all units. */
  static async boot(options: VirtualMachineOptions): Promise<VirtualMachine> {
    // The test runner's namespaces have this device.
    if (!readFileSync('/proc/self/net/dev', 'utf8').includes('nowhere:'))
      throw new Error('virtual machines need a network namespace of their own; use npm run test:long');
    const machine = new VirtualMachine(options);
    rmSync(machine.logs, { recursive: true, force: true });
    mkdirSync(machine.logs, { recursive: true });
    try {
      await machine.createDisk();
      await machine.plugIn();
      await machine.powerOn();
      return machine;
    } catch (error) {
      await machine.destroy();
      throw error;
    }
  }

  /** Runs a script as root, and resolves with its standard output. Rejects with all output if a command fails. */
  async sh(script: string): Promise<string> {
    const log = (text: string): void =>
      appendFileSync(join(this.logs, 'commands.log'), `${new Date().toISOString()} ${text.slice(0, 5000)}\n`);
    log(`$ ${script}`);
    const output = execute('ssh', '-F', this.file('ssh_config'), this.address, `set -e\n${script}`);
    log(await output.catch(String));
    return output;
  }

  /** Resolves when `nestor status` succeeds. Pauses between the attempts, each of which keeps an emulated machine busy. */
  async waitUntilHealthy(): Promise<void> {
    await eventually(() => this.sh('sudo nestor status || { sleep 20; false; }'), BOOT_MS);
  }

  async upload(local: string, remote: string): Promise<void> {
    await execute('scp', '-rF', this.file('ssh_config'), local, `${this.address}:${remote}`);
  }

  async download(remote: string, local: string): Promise<void> {
    await execute('scp', '-rF', this.file('ssh_config'), `${this.address}:${remote}`, local);
  }

  /** Makes a port of the machine's loopback address available on the test's. Needs an earlier command's connection. */
  async forward(port: number): Promise<void> {
    await execute('ssh', '-F', this.file('ssh_config'), '-O', 'forward', `-L${port}:127.0.0.1:${port}`, this.address);
  }

  /** Commands share one SSH connection. After this, the next command opens a new one. */
  async disconnect(): Promise<void> {
    if (existsSync(this.file('ssh'))) await execute('ssh', '-F', this.file('ssh_config'), '-O', 'exit', this.address);
  }

  /** Cuts the power and boots again. The machine loses what its kernel has not written to the disk. */
  async reset(): Promise<void> {
    await this.cutPower();
    await this.powerOn();
  }

  /** Shuts down in order, and boots again. */
  async reboot(): Promise<void> {
    await Promise.all([
      once(this.qemu!, 'exit'),
      this.sh('systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot'),
    ]);
    await this.reset();
  }

  /** Keeps only the logs. */
  async destroy(): Promise<void> {
    const save = (file: string, command: string): Promise<void> =>
      this.sh(command)
        .catch(String)
        .then((text) => writeFileSync(join(this.logs, file), text));
    if (this.isOn) {
      await save('journal.log', 'journalctl --no-pager --lines 10000');
      await save('nestor.log', "find /var/lib/nestor -maxdepth 3 -name '*.log' -exec tail -v -n 2000 {} +");
    }
    await this.cutPower();
    rmSync(this.directory, { recursive: true, force: true });
  }

  async cutPower(): Promise<void> {
    if (this.qemu?.kill('SIGKILL')) await once(this.qemu, 'exit');
    await this.disconnect();
  }

  async powerOn(): Promise<void> {
    const stdio = ['ignore', 'inherit', 'inherit'] as const;
    this.qemu = spawn('setpriv', ['--pdeathsig', 'KILL', ...this.qemuCommand()], { stdio: [...stdio] });
    await eventually(async () => this.isOn && (await this.sh('systemctl is-system-running --wait || true')), BOOT_MS);
    if (!this.isOn) throw new Error(`${this.name} has ended while it booted; see ${this.logs}`);
  }

  private get isOn(): boolean {
    return this.qemu?.exitCode === null && this.qemu.signalCode === null;
  }

  /** Some virtual machines have a /dev/kvm without the processor's support, which cannot run an ordinary kernel. */
  private get usesKvm(): boolean {
    const isSupported = /\b(vmx|svm)\b/.test(readFileSync('/proc/cpuinfo', 'utf8'));
    return this.architecture === 'amd64' && isSupported && existsSync('/dev/kvm');
  }

  private file(name: string): string {
    return join(this.directory, name);
  }

  private qemuCommand(): string[] {
    const { index, processors = 1, kernelArguments = [] } = this.options;
    const { qemu, cpu, console } = PLATFORMS[this.architecture];
    return [
      qemu,
      this.usesKvm ? ['-accel', 'kvm', '-cpu', 'host'] : ['-accel', 'tcg,tb-size=1536', '-cpu', cpu],
      ['-smp', String(processors), '-m', '3G', '-nodefaults', '-no-reboot', '-display', 'none'],
      ['-kernel', join(this.image, 'kernel'), '-initrd', join(this.image, 'initrd')],
      ['-append', [...KERNEL_ARGUMENTS, `console=${console}`, 'panic=-1', ...kernelArguments].join(' ')],
      ['-drive', `file=${this.file('disk')},format=raw,if=virtio,cache=unsafe`, '-device', 'virtio-rng-pci'],
      ['-netdev', `tap,id=lan,ifname=tap${index},script=no,downscript=no`],
      ['-device', `virtio-net-pci,netdev=lan,mac=52:54:00:00:00:1${index},romfile=`],
      ['-chardev', `file,id=console,path=${this.logs}/console.log,append=on`, '-serial', 'chardev:console'],
    ].flat();
  }

  private async plugIn(): Promise<void> {
    const tap = `tap${this.options.index}`;
    // Another machine may have created the bridge, and an earlier one the tap device.
    await shell(`ip link add br0 address 52:54:00:00:00:01 up type bridge || ip link show br0
      ip address replace ${TEST_ADDRESS}/24 dev br0
      ip link show ${tap} || ip tuntap add ${tap} mode tap
      ip link set ${tap} master br0 up`);
  }

  private async createDisk(): Promise<void> {
    const publicKey = await this.configureSsh();
    const files = {
      'etc/hostname': this.name,
      'etc/machine-id': String(this.options.index).repeat(32),
      'etc/hosts': `127.0.0.1 localhost\n127.0.1.1 ${this.name}`,
      'etc/resolv.conf': `nameserver ${TEST_ADDRESS}`,
      'etc/environment': this.usesKvm ? '' : 'NESTOR_TIMEOUT_FACTOR=10',
      'etc/tmpfiles.d/scheduler.conf': FEWER_TASK_SWITCHES,
      'etc/sudoers.d/timeouts': 'Defaults env_keep += NESTOR_TIMEOUT_FACTOR',
      'etc/systemd/network/eth0.network': `[Match]\nName=eth0\n[Network]\nAddress=${this.address}/24\nGateway=${TEST_ADDRESS}\nIPv6AcceptRA=no`,
      'root/.ssh/authorized_keys': publicKey,
    };
    const root = this.file('root');
    await execute('cp', '--sparse=always', join(this.image, 'disk'), this.file('disk'));
    await execute('mount', '--mkdir', '-o', 'loop,nobarrier', this.file('disk'), root);
    try {
      for (const [path, text] of Object.entries(files)) {
        mkdirSync(dirname(join(root, path)), { recursive: true });
        // A link would lead to a file of the test's machine.
        rmSync(join(root, path), { force: true });
        writeFileSync(join(root, path), `${text}\n`);
      }
      await this.options.prepare?.(root);
    } finally {
      await execute('umount', '--recursive', root);
    }
  }

  /** Resolves with the public key. */
  private async configureSsh(): Promise<string> {
    await execute('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', this.file('key'));
    writeFileSync(
      this.file('ssh_config'),
      `User root
      IdentityFile ${this.file('key')}
      IdentitiesOnly yes
      BatchMode yes
      StrictHostKeyChecking accept-new
      UserKnownHostsFile ${this.file('known_hosts')}
      KexAlgorithms curve25519-sha256
      LogLevel ERROR
      ConnectTimeout 60
      ServerAliveInterval 60
      ControlMaster auto
      ControlPath ${this.file('ssh')}
      ControlPersist 600\n`,
    );
    return readFileSync(this.file('key.pub'), 'utf8');
  }
}
