import { randomUUID } from 'node:crypto';
import { type RunCommand } from './command';

/**
 * Writes nftables tables, and finds out whether another program has deleted one, flushed it, or loaded a saved copy of it. Reading
 * the rules back would take seconds with many Services. So each table has a stamp: an empty chain that gets a new name with every
 * change, and to which one rule jumps.
 */
export class StampedTables {
  /** The name of the stamp, by family and name of the table. */
  private readonly stamps = new Map<string, string>();

  constructor(private readonly run: RunCommand) {}

  /** Runs a script that replaces, changes or deletes one table. Rejects with the error of nft, also for a change of an outdated copy. */
  async apply(script: string): Promise<void> {
    const [, command, table = ''] = /^(\w+ \w+) (\S+ \S+)/.exec(script) ?? [];
    const [before, stamp] = [this.stamps.get(table), `stamp-${randomUUID()}`];
    let stamping = '';
    if (command === 'add table')
      stamping = `add chain ${table} stamp\nadd chain ${table} ${stamp}\nadd rule ${table} stamp jump ${stamp}\n`;
    else if (command !== 'delete table' && before !== undefined)
      stamping = `rename chain ${table} ${before} ${stamp}\n`;
    const { code, stderr } = await this.run(['nft', '-f', '-'], script + stamping);
    if (code !== 0) throw new Error(`nft: ${stderr.trim().slice(0, 2000)}`);
    if (stamping !== '') this.stamps.set(table, stamp);
  }

  /** Whether the kernel has the version that `apply` wrote last. @param table family and name: `ip nestor-demo` */
  async isCurrent(table: string): Promise<boolean> {
    const stamp = this.stamps.get(table);
    if (stamp === undefined) return false;
    // A dry run. It fails with EBUSY only if both the chain and the rule that jumps to it exist.
    const { stderr } = await this.run(['nft', '-c', '-f', '-'], `delete chain ${table} ${stamp}\n`);
    return /resource busy/i.test(stderr);
  }
}
