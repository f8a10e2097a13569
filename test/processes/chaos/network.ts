import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { holdHostMutex } from '#process';
import { type SpawnCommand } from './spawn-command';

/** Subnets of 198.18.0.0/15, which is reserved for tests (RFC 2544). Each concurrent run takes one. */
const NETWORKS = Array.from({ length: 256 }, (_, number) => `198.18.${number}`);
const NAMESPACES = '/run/netns';

/**
 * Network namespaces as machines on a switch, to which this host is connected, too:
 *
 *     switch ─┬─ host 198.18.0.1
 *             ├─ m1   198.18.0.11
 *             └─ m2   198.18.0.12 …
 *
 * Packets between machines can be dropped, in one or both directions. The host is always connected.
 * Concurrent runs use different addresses. Namespaces of interrupted runs are deleted.
 */
export class ChaosNetwork {
  private readonly prefix = `chaos${process.pid}`;
  private readonly uplink = `ch${process.pid}`;
  private readonly machines: string[] = [];

  private constructor(private readonly network: ReservedNetwork) {
    ip('netns', 'add', this.namespace('switch'));
    this.inside('switch', 'ip', 'link', 'add', 'br0', 'type', 'bridge');
    this.inside('switch', 'ip', 'link', 'set', 'br0', 'up');
    ip('link', 'add', this.uplink, 'type', 'veth', 'peer', 'name', 'host', 'netns', this.namespace('switch'));
    ip('addr', 'add', `${this.network.prefix}.1/24`, 'dev', this.uplink);
    ip('link', 'set', this.uplink, 'up');
    this.plug('host');
  }

  static async create(): Promise<ChaosNetwork> {
    removeAbandoned();
    return new ChaosNetwork(await reserveNetwork());
  }

  add(machine: string): void {
    const address = this.address(machine);
    ip('netns', 'add', this.namespace(machine));
    this.machines.push(machine);
    const peer = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', this.namespace(machine)];
    this.inside('switch', 'ip', 'link', 'add', machine, ...peer);
    this.plug(machine);
    this.inside(machine, 'ip', 'link', 'set', 'lo', 'up');
    this.inside(machine, 'ip', 'addr', 'add', `${address}/24`, 'dev', 'eth0');
    this.inside(machine, 'ip', 'link', 'set', 'eth0', 'up');
    this.inside(machine, 'nft', 'add table inet chaos; add chain inet chaos in { type filter hook input priority 0; }');
  }

  /** @param machine `m` and a number */
  address(machine: string): string {
    return `${this.network.prefix}.${10 + Number(machine.slice(1))}`;
  }

  /** Wraps a command so that it runs on a machine. */
  command(machine: string, [program, ...args]: SpawnCommand): SpawnCommand {
    return ['ip', 'netns', 'exec', this.namespace(machine), program, ...args];
  }

  /** Drops all packets from one machine to another. */
  cut(from: string, to: string): void {
    this.rule(to, `ip saddr ${this.address(from)} drop`);
  }

  /** Drops a percentage of packets from one machine to another. */
  lose(from: string, to: string, percent: number): void {
    this.rule(to, `ip saddr ${this.address(from)} numgen random mod 100 < ${percent} drop`);
  }

  heal(): void {
    for (const machine of this.machines) this.inside(machine, 'nft', 'flush chain inet chaos in');
  }

  async remove(): Promise<void> {
    for (const machine of [...this.machines.splice(0), 'switch']) ip('netns', 'delete', this.namespace(machine));
    await this.network.release();
  }

  private rule(machine: string, rule: string): void {
    this.inside(machine, 'nft', `add rule inet chaos in ${rule}`);
  }

  private plug(cable: string): void {
    this.inside('switch', 'ip', 'link', 'set', cable, 'master', 'br0', 'up');
  }

  private namespace(name: string): string {
    return `${this.prefix}-${name}`;
  }

  private inside(machine: string, ...command: SpawnCommand): void {
    ip('netns', 'exec', this.namespace(machine), ...command);
  }
}

function ip(...args: string[]): void {
  execFileSync('ip', args, { stdio: ['ignore', 'ignore', 'inherit'] });
}

interface ReservedNetwork {
  /** The first three octets of its addresses. */
  readonly prefix: string;
  release(): Promise<void>;
}

async function reserveNetwork(): Promise<ReservedNetwork> {
  for (const prefix of NETWORKS) {
    const lock = await holdHostMutex(`chaos network ${prefix}`);
    if (lock !== undefined) return { prefix, ...lock };
  }
  throw new Error('all test networks are in use');
}

/** Deletes the namespaces of runs whose process has ended. Their virtual links disappear with them. */
function removeAbandoned(): void {
  if (!existsSync(NAMESPACES)) return;
  for (const name of readdirSync(NAMESPACES)) {
    const [, pid] = /^chaos(\d+)-/.exec(name) ?? [];
    if (pid === undefined || existsSync(`/proc/${pid}`)) continue;
    try {
      ip('netns', 'delete', name);
    } catch (error) {
      // Another run may have deleted it first.
      if (existsSync(path.join(NAMESPACES, name))) throw error;
    }
  }
}
