import { once, setMaxListeners } from 'node:events';
import { type ConnectionOptions, type NatsConnection } from 'nats';
import { isEventMessage } from '#bus';
import { decodeJson, delay, errorMessage, getOrCreate, systemClock, UserError } from '#machinery';
import { type Change, ChangeStream } from './change-stream';
import { Subscriber, type SubscriberOptions } from './subscriber';

export type SubjectChange = Change & { readonly subject: string };

/** Each subject has its own messages. Changes are collected for so long, so that a cause is reported before its effects on other resources. */
const batchMs = 50;
/** The streams pause while a batch has so many changes. */
const fullBatch = 1000;
const repetitionMs = 5000;
const slowStartMs = 3000;

export interface WatchBusOptions extends Pick<SubscriberOptions, 'access' | 'client' | 'subjects' | 'onProblem'> {
  /** Subjects that are left out. */
  readonly except: readonly string[];
  readonly namespace?: string;
  /** Whether the objects that exist at the start are reported. */
  readonly includesExisting: boolean;
  /** Called once, when no later change can be missed. */
  readonly onReady: (subjects: readonly string[]) => void;
  /** Gets the changes that have arrived together, in the order of their revisions. The next ones wait for the promise. */
  readonly onChanges: (changes: readonly SubjectChange[]) => Promise<void>;
  readonly signal: AbortSignal;
}

/** Reports the changes on the bus until the signal aborts. Rejects if the first connection fails; later ones are repeated. */
export async function watchBus(options: WatchBusOptions): Promise<void> {
  const { client, namespace, subjects: patterns = ['nestor.event.>'], except } = options;
  const onProblem = withoutRepetitions(options.onProblem);
  const subscriber = await Subscriber.create({ ...options, onProblem, clock: systemClock });
  const initial = subscriber.subjects.filter((subject) => !except.includes(subject));
  if (initial.length === 0)
    throw new UserError(
      'the bus has the events of all namespaces, which you may not watch; for those of one, use kubectl get --watch',
    );
  const { connect } = await import('nats');
  const connection = await connect(subscriber.natsOptions as ConnectionOptions).catch((error: unknown) => {
    throw new UserError(`cannot subscribe at ${options.access.server}: ${errorMessage(error)}`, { cause: error });
  });
  const unlisted = new Set<string>();
  const streams = new Map<string, ChangeStream>();
  const failure = new AbortController();
  const fail = (error: unknown): void => failure.abort(error);
  const ended = AbortSignal.any([options.signal, failure.signal]);
  // Each subject's stream listens to it.
  setMaxListeners(0, ended);

  let batch: SubjectChange[] = [];
  let reported = Promise.resolve();
  const add = async (change: SubjectChange): Promise<void> => {
    batch.push(change);
    if (batch.length === 1) reported = reported.then(reportBatch).catch(fail);
    if (batch.length >= fullBatch) await reported;
  };
  const reportBatch = async (): Promise<void> => {
    await delay(systemClock, batchMs);
    const changes = batch.sort((a, b) => a.revision - b.revision);
    batch = [];
    await options.onChanges(changes);
  };

  const follow = (subject: string): ChangeStream => {
    unlisted.add(subject);
    const onListed = (): void => void unlisted.delete(subject);
    const stream = new ChangeStream({ subject, namespace, client, clock: systemClock, onProblem, onListed });
    const report = async (): Promise<void> => {
      for await (const change of stream.read(ended))
        if (options.includesExisting || !unlisted.has(subject)) await add({ ...change, subject });
    };
    report().catch(fail);
    return stream;
  };

  for (const pattern of new Set(patterns)) {
    connection.subscribe(pattern, {
      callback: (error, received) => {
        if (error !== null) return fail(new UserError(error.message, { cause: error }));
        const { subject, data } = received;
        subscriber.noteMessage();
        if (except.includes(subject)) return;
        const message = decodeJson(Buffer.from(data).toString());
        if (isEventMessage(message)) getOrCreate(streams, subject, () => follow(subject)).receive(message, data.length);
      },
    });
  }
  reportConnection(connection, onProblem).catch(fail);
  // If the connection is lost meanwhile, the client subscribes again.
  await connection.flush().catch(() => undefined);
  if (!ended.aborted) options.onReady(initial);
  const slowStart = systemClock.setTimer(slowStartMs, () => {
    if (unlisted.size > 0) onProblem('still reading the existing objects; the changes since the start follow then');
  });
  if (!ended.aborted) await once(ended, 'abort');
  slowStart.cancel();
  await Promise.all([connection.close(), reported]);
  failure.signal.throwIfAborted();
}

/** The client reports a disconnection for each refused attempt, too. */
async function reportConnection(connection: NatsConnection, report: (message: string) => void): Promise<void> {
  let isConnected = true;
  for await (const { type } of connection.status()) {
    if ((type as string) !== (isConnected ? 'disconnect' : 'reconnect')) continue;
    isConnected = !isConnected;
    report(isConnected ? 'connected again' : 'the connection has ended; trying again');
  }
}

/** Drops a repeated message for a few seconds. After a restore, for example, each subject reports the same problem. */
function withoutRepetitions(report: (message: string) => void): (message: string) => void {
  let last = { message: '', at: 0 };
  return (message) => {
    const at = systemClock.monotonic();
    if (message === last.message && at - last.at < repetitionMs) return;
    last = { message, at };
    report(message);
  };
}
