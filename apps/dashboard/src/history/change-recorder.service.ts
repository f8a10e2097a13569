import { Injectable } from '@nestjs/common';
import { ensureObject } from '#serving/announcer';
import { resources } from '#api';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { formatMicroTime } from '#machinery';
import { DatabaseService } from '../database/database.service';
import { type ChangeRow } from './history-reader.service';
import { identifier } from './identifier';
import { insertRows } from './insert-rows';
import { RepeatedTask } from './repeated-task';

/** A change as the gateway sends it. */
type PendingChange = Omit<ChangeRow, 'isTruncated'> &
  Partial<Pick<ChangeRow, 'isTruncated'>> & { readonly namespaceUid?: string };

const PAUSE_MS = 1_000;
const RENEW_MS = 60_000;
/** How long gateways keep changes while the dashboard is down. */
const KEEP_SECONDS = 24 * 3600;

const insert = `
  INSERT INTO changes (id, time, user_name, manager, verb, api_group, resource, subresource, kind, namespace, name,
    resource_version, changes, is_truncated, namespace_uid)
  SELECT * FROM jsonb_to_recordset($1::jsonb) AS row (
    id text, time timestamptz, user_name text, manager text, verb text, api_group text, resource text,
    subresource text, kind text, namespace text, name text, resource_version bigint, changes jsonb, is_truncated boolean,
    namespace_uid text)
  ON CONFLICT DO NOTHING`;

/** Stores who changed what. Gateways keep each change until it is acknowledged, which happens after it was committed here. */
@Injectable()
export class ChangeRecorder extends RepeatedTask {
  private acknowledged: readonly string[] = [];
  private renewAt = -Infinity;

  constructor(
    private readonly database: DatabaseService,
    @InjectDependencies() dependencies: ControllerDependencies,
  ) {
    super('store changes', dependencies);
  }

  protected async run(): Promise<number> {
    await this.renew();
    const body = { acknowledged: this.acknowledged };
    const response = await this.dependencies.client.raw({ method: 'POST', path: '/nestor/v1/changes', body });
    const { items } = response as unknown as { readonly items: readonly PendingChange[] };
    this.acknowledged = [];
    if (items.length === 0) return PAUSE_MS;
    await insertRows(this.database.source, insert, items.map(rowOf), this.dependencies.logger);
    this.acknowledged = items.map(({ id }) => id);
    return 0;
  }

  /** Renews the Lease for which gateways record changes. */
  private async renew(): Promise<void> {
    const { client, clock } = this.dependencies;
    if (clock.monotonic() < this.renewAt) return;
    const spec = {
      holderIdentity: 'dashboard',
      leaseDurationSeconds: KEEP_SECONDS,
      renewTime: formatMicroTime(clock.now()),
    };
    const metadata = { namespace: 'kube-system', name: 'nestor-history' };
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec };
    await ensureObject(client, resources.leases, lease, (is) => ({ ...is, spec: { ...is.spec, ...spec } }));
    this.renewAt = clock.monotonic() + RENEW_MS;
  }
}

function rowOf(change: PendingChange): object {
  const { id, time, verb, resourceVersion, changes, isTruncated = false } = change;
  return {
    id,
    time,
    verb,
    changes,
    user_name: identifier(change.user),
    manager: identifier(change.manager),
    api_group: identifier(change.group),
    resource: identifier(change.resource),
    subresource: identifier(change.subresource),
    kind: identifier(change.kind),
    namespace: identifier(change.namespace),
    name: identifier(change.name),
    resource_version: resourceVersion,
    is_truncated: isTruncated,
    namespace_uid: change.namespaceUid,
  };
}
