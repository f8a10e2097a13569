import path from 'node:path';
import { ipBytes } from '#network';
import { type Logger } from '#telemetry';
import { type RunCommand } from '../host/command';

const program = path.join(__dirname, 'stale-flows.pl');

/**
 * Deletes the conntrack entries of connections to pods that have ended.
 *
 * Docker does that, too, when it removes a pod's network, but it also deletes others. It reads all entries and then deletes the entries of the pod by the
 * addresses that their clients used: the addresses of Services. A client that connects to the Service from the same port meanwhile loses its new connection, and
 * gets no response. Therefore Docker must not find any.
 */
export class PodFlows {
  private readonly waiting = new Set<string>();
  private next: Promise<void> | undefined;
  private running = Promise.resolve();

  constructor(
    private readonly run: RunCommand,
    private readonly logger: Logger,
  ) {}

  /** Resolves when no entry leads to the pod. Pods that end at the same time share a run of the program. Never rejects. */
  delete(ip: string): Promise<void> {
    this.waiting.add(ip);
    this.next ??= this.running.then(() => {
      const lines = [...this.waiting].map((one) => `${Buffer.from(ipBytes(one) ?? []).toString('hex')}\n`);
      this.waiting.clear();
      this.next = undefined;
      this.running = this.deleteAll(lines.join(''));
      return this.running;
    });
    return this.next;
  }

  private async deleteAll(addresses: string): Promise<void> {
    try {
      const { code, stderr } = await this.run(['perl', program], addresses);
      if (code !== 0) throw new Error(stderr.trim());
    } catch (error) {
      // The service proxy warns if the program does not work at all.
      this.logger.debug({ err: error }, 'the conntrack entries of ended pods cannot be deleted');
    }
  }
}
