import { type EventMessage, type ObjectEvent } from '#bus';

/** What an `EventStream` needs before it can apply further messages. */
export type StreamNeed = 'list' | 'replay' | 'nothing';

export interface StreamStep {
  /** Changes to apply, in order. They bring the reader to the stream's `revision`. */
  readonly events: readonly ObjectEvent[];
}

const nothing: StreamStep = { events: [] };
const bufferLimit = 10_000;

/**
 * The protocol of `EventMessage` as a state machine without I/O. Intervals may arrive late, twice, out of order or never; each change is
 * returned once and in order. Messages are buffered while a list or replay is needed.
 */
export class EventStream {
  /** The store revision that the reader's state corresponds to. */
  revision = 0;
  private pending: StreamNeed = 'list';
  private buffer: EventMessage[] = [];

  get need(): StreamNeed {
    return this.pending;
  }

  receive(message: EventMessage): StreamStep {
    if (this.pending === 'nothing' && message.prev <= this.revision) return this.advance(message);
    if (message.rev <= this.revision) return nothing;
    if (this.pending === 'nothing') this.pending = 'replay';
    // Drop the whole buffer when it is full: later messages reveal the gap, which causes another replay.
    if (this.buffer.length >= bufferLimit) this.buffer = [];
    this.buffer.push(message);
    return nothing;
  }

  /** Messages may have been lost, and no later message may reveal it. */
  gap(): void {
    if (this.pending === 'nothing') this.pending = 'replay';
  }

  /** The history since `revision` has been compacted: a list is needed. */
  expired(): void {
    this.pending = 'list';
  }

  /**
   * The reader received a list of this revision.
   * @returns false if the list is older than the reader's state and must not be applied; request another one
   */
  listed(revision: number): boolean {
    if (revision < this.revision) return false;
    this.revision = revision;
    this.pending = 'nothing';
    return true;
  }

  /** The reader received the response to a replay from `revision`. */
  replayed(message: EventMessage): StreamStep {
    // A response that starts later than requested would leave a gap.
    if (message.prev > this.revision) return nothing;
    this.pending = 'nothing';
    return this.advance(message);
  }

  /** The buffered changes that follow without a gap. Call it after `listed` or `replayed`. */
  drain(): StreamStep {
    const buffered = this.buffer;
    this.buffer = [];
    return { events: buffered.flatMap((message) => this.receive(message).events) };
  }

  private advance(message: EventMessage): StreamStep {
    if (message.rev <= this.revision) return nothing;
    const events = message.events.filter(({ revision }) => revision > this.revision);
    this.revision = message.rev;
    return { events };
  }
}
