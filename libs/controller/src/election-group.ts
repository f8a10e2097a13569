import { EventEmitter, once } from 'node:events';
import { type LeaderElector } from './leader-elector';

/** One election for several controllers of a process. They compete for their own Leases only while the group leads. */
export class ElectionGroup {
  readonly name = 'election group';
  private readonly events = new EventEmitter().setMaxListeners(0);
  private readonly members = new Set<Promise<void>>();
  private term: AbortSignal = AbortSignal.abort();
  private running: Promise<void> | undefined;

  constructor(private readonly elector: LeaderElector) {}

  /**
   * Calls `work` in each term of the group, until `stopping` aborts. The first call starts the election.
   * @param work must return soon after its signal aborts, since the group waits for it before it releases its Lease
   */
  async inEachTerm(stopping: AbortSignal, work: (term: AbortSignal) => Promise<void>): Promise<void> {
    this.running ??= this.elector.run((term) => this.lead(term));
    while (!stopping.aborted) {
      if (this.term.aborted) {
        // Rejects only when `stopping` aborts.
        await once(this.events, 'term', { signal: stopping }).catch(() => undefined);
        continue;
      }
      const member = work(AbortSignal.any([this.term, stopping]));
      this.members.add(member);
      await member.finally(() => this.members.delete(member));
    }
  }

  async stop(): Promise<void> {
    await Promise.all([this.elector.stop(), this.running]);
  }

  private async lead(term: AbortSignal): Promise<void> {
    this.term = term;
    this.events.emit('term');
    if (!term.aborted) await once(term, 'abort');
    await Promise.allSettled(this.members);
  }
}
