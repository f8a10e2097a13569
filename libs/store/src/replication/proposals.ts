import { type ConfChange, ProposalDroppedError, type RaftNode } from '#raft';
import { type Command } from '../command';
import { decodeCommand, encodeCommand } from '../command-codec';
import { storeErrors } from '../errors';
import { type StoreError } from '../key-value-store';
import { type MemberMetrics } from '../member-metrics';
import { clusterErrors } from '../membership/cluster-errors';
import { type MemberChange } from '../membership/membership';
import { type Response } from '../state-machine';
import { encodeMemberChange } from '../wal/entry-data';
import { RequestIds } from './request-ids';

/** Limits for one round, so that applying it takes a few milliseconds. */
const MAX_ROUND_ENTRIES = 1_000;
const MAX_ROUND_BYTES = 4 * 1024 * 1024;
/** Limit for all proposals in progress. Additional ones are rejected with "too many requests". */
const MAX_BYTES = 64 * 1024 * 1024;

interface Proposal {
  readonly sequence: number;
  readonly data: Buffer;
  /** The decoded `data`, so that this member applies exactly what the others read from the log. */
  readonly command?: Command;
  readonly confChange?: ConfChange;
  /** The proposal may only be written by the leader of this term; undefined: by any leader. */
  readonly term?: number;
  /** On the monotonic clock. */
  readonly startedAt: number;
  /** When it was handed to Raft; undefined: it is still queued. */
  submittedAt?: number;
  resolve(response: Response): void;
  reject(error: Error): void;
}

type Asked = Pick<Proposal, 'sequence' | 'data' | 'command' | 'confChange' | 'term'>;

/** Proposals of this member that have not been applied yet. */
export class Proposals {
  private queue: Proposal[] = [];
  /** Handed to Raft, in this order. */
  private readonly pending = new Map<number, Proposal>();
  private bytes = 0;
  private readonly requestIds: RequestIds;

  /** @param sequence number of the first request; must not have been used by this member before a restart */
  constructor(
    private readonly memberId: bigint,
    private sequence: number,
    private readonly monotonic: () => number,
    private readonly maxRequestBytes: number,
    private readonly metrics: Pick<MemberMetrics, 'proposalsFailed'>,
  ) {
    this.requestIds = new RequestIds(memberId);
  }

  get count(): number {
    return this.queue.length + this.pending.size;
  }

  get isWaiting(): boolean {
    return this.queue.length > 0;
  }

  /** @param term drop the proposal unless this member still leads in this term; undefined: any leader may write it */
  command(command: Command, term?: number): Promise<Response> {
    const sequence = this.sequence++;
    const prefix = this.requestIds.encode(sequence);
    const data = encodeCommand(command, prefix);
    // Like etcd, this limits the encoded request, not only keys and values.
    if (data.length > this.maxRequestBytes) return Promise.reject(storeErrors.requestTooLarge());
    return this.enqueue({ sequence, data, command: decodeCommand(data, prefix.length), term });
  }

  /** @param step the change of Raft's configuration; undefined: none */
  async memberChange(change: MemberChange, step?: ConfChange['steps'][number]): Promise<void> {
    const sequence = this.sequence++;
    const data = encodeMemberChange({ memberId: this.memberId, sequence }, change);
    const confChange: ConfChange | undefined = step && { steps: [step], transition: 'auto', context: data };
    await this.enqueue({ sequence, data, confChange });
  }

  /** Hands queued proposals to Raft, up to the limits of one round. */
  submit(node: RaftNode): void {
    const now = this.monotonic();
    let bytes = 0;
    let count = 0;
    while (count < this.queue.length && count < MAX_ROUND_ENTRIES && bytes < MAX_ROUND_BYTES) {
      const proposal = this.queue[count]!;
      if (proposal.term !== undefined && proposal.term !== termLedBy(node)) {
        count++;
        this.bytes -= proposal.data.length;
        this.giveUp(proposal, clusterErrors.notLeader());
        continue;
      }
      try {
        if (proposal.confChange === undefined) node.propose(proposal.data);
        else node.proposeConfChange(proposal.confChange);
      } catch (error) {
        // There is no leader, or too much is in progress: keep them queued.
        if (error instanceof ProposalDroppedError) break;
        throw error;
      }
      proposal.submittedAt = now;
      this.pending.set(proposal.sequence, proposal);
      bytes += proposal.data.length;
      count++;
    }
    if (count > 0) this.queue = this.queue.slice(count);
  }

  /** The decoded command, if this member proposed the request. */
  known(request: Buffer): Command | undefined {
    return this.find(request)?.command;
  }

  /** Called when an entry was applied: settles the proposal if this member made it. */
  settle(request: Buffer, result: { readonly response?: Response; readonly error?: StoreError }): void {
    const proposal = this.find(request);
    if (proposal === undefined) return;
    this.pending.delete(proposal.sequence);
    this.bytes -= proposal.data.length;
    if (result.error === undefined) proposal.resolve(result.response);
    else proposal.reject(result.error);
  }

  /**
   * Rejects proposals started before `deadline`, and those handed to Raft before `lost`. The outcome of proposals
   * handed to Raft is unknown.
   */
  expire(deadline: number, lost: number, errorFor: (startedAt: number) => StoreError): void {
    for (const proposal of this.pending.values()) {
      if (proposal.startedAt > deadline && proposal.submittedAt! >= lost) break;
      this.pending.delete(proposal.sequence);
      this.bytes -= proposal.data.length;
      this.giveUp(proposal, errorFor(proposal.startedAt));
    }
    let count = 0;
    while (count < this.queue.length && this.queue[count]!.startedAt <= deadline) {
      const proposal = this.queue[count++]!;
      this.bytes -= proposal.data.length;
      this.giveUp(proposal, errorFor(proposal.startedAt));
    }
    if (count > 0) this.queue = this.queue.slice(count);
  }

  rejectAll(error: StoreError): void {
    const all = [...this.pending.values(), ...this.queue];
    this.pending.clear();
    this.queue = [];
    this.bytes = 0;
    for (const proposal of all) this.giveUp(proposal, error);
  }

  private giveUp(proposal: Proposal, error: StoreError): void {
    this.metrics.proposalsFailed.inc();
    proposal.reject(error);
  }

  private find(request: Buffer): Proposal | undefined {
    const sequence = this.requestIds.sequenceOf(request);
    return sequence === undefined ? undefined : this.pending.get(sequence);
  }

  private enqueue({ sequence, data, command, confChange, term }: Asked): Promise<Response> {
    if (this.bytes + data.length > MAX_BYTES) return Promise.reject(storeErrors.tooManyRequests());
    this.bytes += data.length;
    return new Promise((resolve, reject) => {
      const startedAt = this.monotonic();
      this.queue.push({ sequence, data, command, confChange, term, startedAt, resolve, reject });
    });
  }
}

/** The node's current term if it is the leader; undefined otherwise. More recent than the last soft state. */
export function termLedBy(node: RaftNode): number | undefined {
  const { role, term } = node.status();
  return role === 'leader' ? term : undefined;
}
