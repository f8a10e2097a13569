import { type CoreEvent, type ObjectReference } from '#api';
import { type Clock, formatTime } from '#machinery';
import { type PlannedEvent } from './event-recorder';
import { EventNames } from './event-reference';

export interface Occurrence extends PlannedEvent {
  readonly about: ObjectReference;
}

/** What to write: a new event, or one more occurrence of a written one. */
export interface CorrelatedEvent {
  readonly event: CoreEvent;
  readonly isRepeat: boolean;
  /** Call this if the write has failed. The next occurrence then creates a new Event instead of patching this one. */
  readonly forget: () => void;
}

/** What is known about one object. A node agent has one for each container, so it is kept small. */
interface Subject {
  tokens: number;
  tokensAt: number;
  aggregates: readonly Aggregate[];
  /** In the order of their last occurrence. */
  written: readonly Written[];
}

/** The recent messages of events with the same type and reason. */
interface Aggregate extends Pick<Occurrence, 'type' | 'reason'> {
  messages: readonly string[];
  at: number;
}

interface Written extends Pick<Occurrence, 'type' | 'reason'> {
  /** Undefined for the event that combines similar ones. */
  readonly message: string | undefined;
  readonly metadata: CoreEvent['metadata'];
  readonly firstTimestamp: string;
  count: number;
}

// The defaults of client-go's EventCorrelator.
const burst = 25;
const refillPerMs = 1 / 300_000;
/** How many events may differ only in their message before further ones are combined. */
const similarEvents = 9;
const intervalMs = 600_000;
const cacheSize = 4096;
/** A burst, and what the rate limit admits in the hour after which events expire. */
const eventsPerSubject = burst + 12;

/**
 * client-go's EventCorrelator. It limits events per object (a burst of 25, then one every five minutes), combines events that differ only in
 * their message from the tenth within ten minutes on, and counts repetitions of an event instead of writing it again.
 */
export class EventCorrelator {
  /** In the order of their last use. */
  private readonly subjects = new Map<string, Subject>();
  private readonly names: EventNames;

  constructor(
    private readonly component: string,
    private readonly clock: Clock,
    private readonly host?: string,
  ) {
    this.names = new EventNames(clock);
  }

  /** @returns undefined if the event exceeds the object's rate limit */
  correlate(occurrence: Occurrence): CorrelatedEvent | undefined {
    const now = this.clock.monotonic();
    const subject = this.subjectOf(occurrence.about, now);
    if (!takeToken(subject, now)) return undefined;

    const { about, type, reason } = occurrence;
    const message = isCombined(subject, occurrence, now) ? undefined : occurrence.message;
    const time = formatTime(this.clock.now());
    const previous = subject.written.find((other) => isSimilar(other, occurrence) && other.message === message);
    const written = previous ?? {
      type,
      reason,
      message,
      metadata: this.names.next(about),
      firstTimestamp: time,
      count: 0,
    };
    const forget = (): void => {
      subject.written = subject.written.filter((other) => other !== written);
    };
    written.count++;
    forget();
    subject.written = [...subject.written, written].slice(-eventsPerSubject);
    return { event: this.eventOf(occurrence, written, time), isRepeat: previous !== undefined, forget };
  }

  private subjectOf({ kind, namespace, name, uid, apiVersion, fieldPath }: ObjectReference, now: number): Subject {
    const { subjects } = this;
    const key = [kind, namespace, name, uid, apiVersion, fieldPath].join('|');
    const subject = subjects.get(key) ?? { tokens: burst, tokensAt: now, aggregates: [], written: [] };
    subjects.delete(key);
    subjects.set(key, subject);
    if (subjects.size > cacheSize) subjects.delete(subjects.keys().next().value ?? '');
    return subject;
  }

  private eventOf({ about, type, reason, message }: Occurrence, written: Written, time: string): CoreEvent {
    const isSingle = written.message !== undefined;
    return {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: written.metadata,
      involvedObject: about,
      reason,
      message: isSingle ? message : `(combined from similar events): ${message}`,
      source: { component: this.component, host: this.host },
      firstTimestamp: written.firstTimestamp,
      lastTimestamp: time,
      count: written.count,
      type,
      // client-go leaves these empty in combined events.
      reportingComponent: isSingle ? this.component : '',
      reportingInstance: isSingle ? (this.host ?? '') : '',
    };
  }
}

function isSimilar(a: Pick<Occurrence, 'type' | 'reason'>, b: Occurrence): boolean {
  return a.reason === b.reason && a.type === b.type;
}

function takeToken(subject: Subject, now: number): boolean {
  subject.tokens = Math.min(burst, subject.tokens + (now - subject.tokensAt) * refillPerMs);
  subject.tokensAt = now;
  if (subject.tokens < 1) return false;
  subject.tokens -= 1;
  return true;
}

/** Records the occurrence, and tells whether it is one too many among similar ones. */
function isCombined(subject: Subject, occurrence: Occurrence, now: number): boolean {
  const { type, reason, message } = occurrence;
  const recent = subject.aggregates.filter(({ at }) => now - at <= intervalMs);
  const aggregate = recent.find((other) => isSimilar(other, occurrence));
  if (aggregate === undefined) {
    subject.aggregates = recent.concat({ type, reason, messages: [message], at: now });
    return false;
  }
  aggregate.at = now;
  if (aggregate.messages.includes(message)) return false;
  if (aggregate.messages.length >= similarEvents) return true;
  aggregate.messages = aggregate.messages.concat(message);
  return false;
}
