import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ServerIdentity, serverPorts } from '#cluster';
import { type PoolRecords } from '#volumes/replicated';
import { type HostCommand, ServersLab } from '../servers-lab';
import { type Fault } from '../../standalone/simulation/steps';

export const POOL = '/var/lib/nestor/pool';
const UNIT = 'nestor-server';

export interface Result {
  readonly isSuccess: boolean;
  readonly output: string;
}

/** The hardware of a sequence: power, network and disks. Servers run under the stand-in for systemd. */
export class Machines {
  private readonly power = new Map<string, 'paused' | 'off'>();
  /** Damage to the disk of a machine that is off is applied when it boots. */
  private readonly atBoot = new Map<string, string[]>();
  private readonly commands = new Map<HostCommand, string>();
  private bridges = 0;

  private constructor(readonly lab: ServersLab) {}

  static async create(count: number): Promise<Machines> {
    return new Machines(await ServersLab.create(count, { hasDisks: true }));
  }

  /** Neither off nor paused. */
  readonly isOn = (host: string): boolean => !this.power.has(host);

  /** Undefined on an empty machine, and on one that is off. */
  identity(host: string): ServerIdentity | undefined {
    return this.readJson(host, 'server/server.json');
  }

  /** Empty unless the pool is mounted. */
  records(host: string): PoolRecords {
    return this.readJson(host, 'pool/data/records.json') ?? {};
  }

  /** Runs a shell command that may fail, or that a fault may end. */
  async attempt(host: string, script: string): Promise<Result> {
    const command = this.lab.start(host, script);
    this.commands.set(command, host);
    const code = await command.exitCode.finally(() => this.commands.delete(command));
    return { isSuccess: code === 0, output: code === 0 ? command.stdout : command.output };
  }

  /** Does nothing for the events that concern no hardware. */
  async inject(fault: Fault, hosts: readonly string[]): Promise<void> {
    if (fault === 'interrupt') await Promise.all([...this.commands.keys()].map((command) => command.stop('SIGKILL')));
    if (fault === 'mend') await this.connect(this.lab.hosts, 'br0');
    if (fault === 'cut') {
      this.bridges++;
      await this.lab.must('switch', `ip link add br${this.bridges} up type bridge`);
      await this.connect(hosts, `br${this.bridges}`);
    }
    await Promise.all(hosts.map((host) => this.injectOn(host, fault)));
  }

  async reinstall(host: string): Promise<void> {
    await this.powerOff(host);
    await this.lab.reinstall(host);
    this.power.delete(host);
    this.atBoot.delete(host);
  }

  private async injectOn(host: string, fault: Fault): Promise<void> {
    switch (fault) {
      case 'pause':
        if (!this.isOn(host)) return;
        this.power.set(host, 'paused');
        return this.lab.setPaused(host, true);
      case 'resume':
        return this.resume(host);
      case 'powerOffSoon':
        if (this.isOn(host)) await this.attempt(host, "timeout 6 sh -c 'until pgrep -x btrfs; do sleep 0.02; done'");
        return this.powerOff(host);
      case 'powerOff':
        return this.powerOff(host);
      case 'powerOn':
        return this.powerOn(host);
      case 'killServer':
        if (this.power.get(host) !== 'off') await this.attempt(host, `kill -KILL $(cat /run/${UNIT}.pid)`);
        return;
      case 'damageStore':
        // A member reads its log only when it starts.
        return this.changeDisk(
          host,
          `for log in $(find /var/lib/nestor/store/wal -name '*.wal'); do echo garbage | dd of=$log bs=1 seek=80 conv=notrunc,fsync; done
           ss -Hltnp sport = ${serverPorts.store} | grep -oP 'pid=\\K\\d+' | sort -u | xargs -r kill -KILL`,
        );
      case 'losePool':
        await this.powerOff(host);
        return this.changeDisk(host, `rm -rf ${POOL}`);
      case 'fill':
        // A single large allocation fails as a whole.
        if (this.power.get(host) !== 'off')
          await this.attempt(
            host,
            `cd ${POOL}/btrfs; for size in 64M 4M 256K; do while fallocate -l $size $(mktemp filler.XXXXXX); do :; done; done`,
          );
        return;
      case 'free':
        if (this.power.get(host) !== 'off') await this.lab.sh(host, `rm -f ${POOL}/btrfs/filler.*`);
        return;
      default:
    }
  }

  private async connect(hosts: readonly string[], bridge: string): Promise<void> {
    await this.lab.must('switch', hosts.map((host) => `ip link set to-${host} master ${bridge}`).join('\n'));
  }

  private async changeDisk(host: string, script: string): Promise<void> {
    if (this.power.get(host) === 'off') this.atBoot.set(host, [...(this.atBoot.get(host) ?? []), script]);
    else await this.lab.sh(host, script);
  }

  private async resume(host: string): Promise<void> {
    if (this.power.get(host) !== 'paused') return;
    await this.lab.setPaused(host, false);
    this.wakeCommands(host);
    this.power.delete(host);
  }

  private wakeCommands(host: string): void {
    for (const [command, where] of this.commands) if (where === host) command.resume();
  }

  private async powerOff(host: string): Promise<void> {
    if (this.power.get(host) === 'off') return;
    const cut = this.lab.cutPower(host);
    this.power.set(host, 'off');
    // The machine ends only when each `nsenter` has reaped its child.
    const waking = setInterval(() => this.wakeCommands(host), 200);
    await cut.finally(() => clearInterval(waking));
  }

  private async powerOn(host: string): Promise<void> {
    await this.resume(host);
    if (this.power.get(host) === 'off') {
      await this.lab.boot(host);
      for (const script of this.atBoot.get(host) ?? []) await this.lab.sh(host, script);
      this.atBoot.delete(host);
      this.power.delete(host);
    }
    await this.lab.sh(host, `[ ! -e /etc/systemd/system/${UNIT}.service ] || systemctl start ${UNIT}`);
  }

  private readJson<T>(host: string, file: string): T | undefined {
    const path = join(this.lab.path(host), file);
    if (this.power.get(host) === 'off' || !existsSync(path)) return undefined;
    return JSON.parse(readFileSync(path, 'utf8')) as T;
  }
}
