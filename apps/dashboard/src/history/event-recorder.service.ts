import { Injectable } from '@nestjs/common';
import { type CoreEvent, type Namespace, resources } from '#api';
import { type ControllerDependencies, InjectDependencies, type Lister } from '#controller';
import { type DeepReadonly, formatTime } from '#machinery';
import { DatabaseService } from '../database/database.service';
import { identifier } from './identifier';
import { insertRows } from './insert-rows';
import { PendingEvents } from './pending-events';
import { RepeatedTask } from './repeated-task';

const PAUSE_MS = 1_000;
/** Limits memory while the database is unavailable. */
const MAX_PENDING = 50_000;

const insert = `
  INSERT INTO events (id, time, first_time, namespace, kind, name, type, reason, message, source, count, namespace_uid)
  SELECT * FROM jsonb_to_recordset($1::jsonb) AS row (
    id text, time timestamptz, first_time timestamptz, namespace text, kind text, name text,
    type text, reason text, message text, source text, count integer, namespace_uid text)
  ON CONFLICT (id) DO UPDATE SET time = excluded.time, message = excluded.message, count = excluded.count,
    namespace_uid = coalesce(events.namespace_uid, excluded.namespace_uid)`;

/**
 * Stores events, which the API forgets after an hour. After a restart it reads all that the API still has. Replicas may store the same ones.
 */
@Injectable()
export class EventRecorder extends RepeatedTask {
  private readonly pending: PendingEvents;
  private readonly namespaces: Lister<Namespace>;
  /** Noted when an event arrives, since its namespace may be gone or replaced before the event is stored. */
  private readonly namespaceUids = new WeakMap<DeepReadonly<CoreEvent>, string | undefined>();
  private removeHandler: (() => void) | undefined;

  constructor(
    private readonly database: DatabaseService,
    @InjectDependencies() dependencies: ControllerDependencies,
  ) {
    super('store events', dependencies);
    const { informers } = dependencies;
    this.namespaces = informers.informer(resources.namespaces).lister;
    this.pending = new PendingEvents(MAX_PENDING, () => informers.informer(resources.events).lister.list());
  }

  override onApplicationBootstrap(): void {
    const add = (event: DeepReadonly<CoreEvent>): void => {
      this.namespaceUids.set(event, this.findNamespaceUid(event));
      this.pending.add(event);
    };
    const informer = this.dependencies.informers.informer(resources.events);
    this.removeHandler = informer.addHandler({ onAdd: add, onUpdate: add });
    super.onApplicationBootstrap();
  }

  override async beforeApplicationShutdown(): Promise<void> {
    this.removeHandler?.();
    await super.beforeApplicationShutdown();
    // What is not stored now is read again after the next start.
    await this.run().catch(() => undefined);
  }

  protected async run(): Promise<number> {
    const { source } = this.database;
    const toRow = (event: DeepReadonly<CoreEvent>): object =>
      rowOf(event, this.namespaceUids.get(event) ?? this.findNamespaceUid(event));
    await this.pending.drain((batch) => insertRows(source, insert, batch.map(toRow), this.dependencies.logger));
    return PAUSE_MS;
  }

  /** Undefined if the cached Namespace did not accept new objects when the event was created. The two caches may lag behind each other. */
  private findNamespaceUid({ metadata: event = {} }: DeepReadonly<CoreEvent>): string | undefined {
    const namespace = this.namespaces.get('', event.namespace ?? '')?.metadata;
    const { creationTimestamp: created = '' } = event;
    const isEarlier = created < (namespace?.creationTimestamp ?? '');
    const isLater = created > (namespace?.deletionTimestamp ?? created);
    return isEarlier || isLater ? undefined : namespace?.uid;
  }
}

function rowOf(event: DeepReadonly<CoreEvent>, namespaceUid: string | undefined): object {
  const { metadata = {}, involvedObject = {}, series, type = 'Normal', reason = '', message = '' } = event;
  const created = metadata.creationTimestamp ?? formatTime(0);
  const first = event.firstTimestamp ?? event.eventTime ?? created;
  return {
    id: metadata.uid,
    time: series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? created,
    first_time: first,
    namespace: identifier(metadata.namespace),
    namespace_uid: namespaceUid,
    kind: identifier(involvedObject.kind),
    name: identifier(involvedObject.name),
    type: identifier(type),
    reason: identifier(reason),
    message,
    source: identifier(event.reportingComponent || event.source?.component),
    count: series?.count ?? event.count ?? 1,
  };
}
