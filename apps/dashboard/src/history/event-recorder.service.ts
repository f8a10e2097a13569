import { Injectable } from '@nestjs/common';
import { type CoreEvent, resources } from '#api';
import { type ControllerDependencies, InjectDependencies } from '#controller';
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
  INSERT INTO events (id, time, first_time, namespace, kind, name, type, reason, message, source, count)
  SELECT * FROM jsonb_to_recordset($1::jsonb) AS row (
    id text, time timestamptz, first_time timestamptz, namespace text, kind text, name text,
    type text, reason text, message text, source text, count integer)
  ON CONFLICT (id) DO UPDATE SET time = excluded.time, message = excluded.message, count = excluded.count`;

/**
 * Stores events, which the API forgets after an hour. After a restart it reads all that the API still has. Replicas may store the same ones.
 */
@Injectable()
export class EventRecorder extends RepeatedTask {
  private readonly pending: PendingEvents;
  private removeHandler: (() => void) | undefined;

  constructor(
    private readonly database: DatabaseService,
    @InjectDependencies() dependencies: ControllerDependencies,
  ) {
    super('store events', dependencies);
    const { informers } = dependencies;
    this.pending = new PendingEvents(MAX_PENDING, () => informers.informer(resources.events).lister.list());
  }

  override onApplicationBootstrap(): void {
    const add = (event: DeepReadonly<CoreEvent>): void => this.pending.add(event);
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
    await this.pending.drain((batch) => insertRows(source, insert, batch.map(rowOf), this.dependencies.logger));
    return PAUSE_MS;
  }
}

function rowOf(event: DeepReadonly<CoreEvent>): object {
  const { metadata = {}, involvedObject = {}, series, type = 'Normal', reason = '', message = '' } = event;
  const created = metadata.creationTimestamp ?? formatTime(0);
  const first = event.firstTimestamp ?? event.eventTime ?? created;
  return {
    id: metadata.uid,
    time: series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? created,
    first_time: first,
    namespace: identifier(metadata.namespace),
    kind: identifier(involvedObject.kind),
    name: identifier(involvedObject.name),
    type: identifier(type),
    reason: identifier(reason),
    message,
    source: identifier(event.reportingComponent || event.source?.component),
    count: series?.count ?? event.count ?? 1,
  };
}
