import { Injectable } from '@nestjs/common';
import { type Namespace, resources } from '#api';
import { type ControllerDependencies, InjectDependencies, type Lister } from '#controller';
import { ignoring, parseQuantity } from '#machinery';
import type { Volume } from '#servers-api';
import { DatabaseService } from '../database/database.service';
import { insertRows } from './insert-rows';
import { RepeatedTask } from './repeated-task';
import { trafficKey } from './traffic-rates';
import { TrafficService } from './traffic.service';

interface ResourceList {
  readonly cpu: string;
  readonly memory: string;
}

/** PodMetrics and NodeMetrics. */
interface ObjectMetrics {
  readonly metadata: { readonly namespace?: string; readonly name: string };
  readonly usage?: ResourceList;
  readonly containers?: readonly { readonly usage: ResourceList }[];
}

type NamespaceUids = ReadonlyMap<string, string | undefined>;

const SAMPLE_MS = 60_000;
const kinds = { Pod: 'pods', Node: 'nodes' } as const;

const insert = `
  INSERT INTO usage (resolution, kind, namespace, name, time, cpu, memory, received, sent, storage, namespace_uid)
  SELECT 60, * FROM jsonb_to_recordset($1::jsonb) AS row (
    kind text, namespace text, name text, time timestamptz, cpu real, memory bigint, received real, sent real, storage float8,
    namespace_uid text)
  ON CONFLICT DO NOTHING`;

/** Stores the usage of pods, nodes and volumes once a minute. `HistoryRetention` reduces the resolution later. */
@Injectable()
export class UsageRecorder extends RepeatedTask {
  private readonly namespaces: Lister<Namespace>;
  /** The UIDs of the Namespaces at the previous sample, by name. */
  private previousUids: NamespaceUids = new Map();

  constructor(
    private readonly database: DatabaseService,
    private readonly traffic: TrafficService,
    @InjectDependencies() dependencies: ControllerDependencies,
  ) {
    super('store metrics', dependencies);
    this.namespaces = dependencies.informers.informer(resources.namespaces).lister;
  }

  protected async run(): Promise<number> {
    const { clock } = this.dependencies;
    // All replicas store the same minute once.
    const minute = new Date(Math.floor(clock.now() / SAMPLE_MS) * SAMPLE_MS);
    const uids = new Map(this.namespaces.list().map(({ metadata }) => [metadata.name, metadata.uid]));
    const traffic = this.traffic.current();
    for (const [kind, plural] of Object.entries(kinds)) {
      const rows = (await this.read<ObjectMetrics>(`/apis/metrics.k8s.io/v1beta1/${plural}`)).map((item) => {
        const row = rowOf(item);
        return { kind, time: minute, ...row, ...traffic.get(trafficKey(kind, row.namespace, row.name)) };
      });
      await this.store(rows, uids);
    }
    const volumes = await this.read<Volume>('/apis/servers.nestor.dev/v1alpha1/volumes');
    const claims = volumes.flatMap(({ claim, usedBytes: storage }) => {
      const [namespace = '', name] = claim.split('/');
      if (storage === undefined) return [];
      return { kind: 'PersistentVolumeClaim', namespace, name, time: minute, cpu: 0, memory: 0, storage };
    });
    await this.store(claims, uids);
    this.previousUids = uids;
    return SAMPLE_MS - (clock.now() % SAMPLE_MS);
  }

  /** Skips a namespace that was created again since the previous sample, because reports by name may still describe the earlier one. */
  private store(rows: readonly { readonly namespace: string }[], uids: NamespaceUids): Promise<void> {
    const marked = rows.flatMap((row) => {
      const uid = uids.get(row.namespace);
      const isReplaced = (this.previousUids.get(row.namespace) ?? uid) !== uid;
      return isReplaced ? [] : { ...row, namespace_uid: uid };
    });
    return insertRows(this.database.source, insert, marked, this.dependencies.logger);
  }

  /** Nothing while the cluster does not serve the path, for example just after its start. */
  private async read<Item>(path: string): Promise<readonly Item[]> {
    const request = this.dependencies.client.raw({ method: 'GET', path });
    const response: unknown = await ignoring(request, 'NotFound', 'ServiceUnavailable');
    return (response as { readonly items?: readonly Item[] } | undefined)?.items ?? [];
  }
}

function rowOf({ metadata, usage, containers = [] }: ObjectMetrics) {
  const usages = usage === undefined ? containers.map((container) => container.usage) : [usage];
  const sum = (resource: keyof ResourceList): number =>
    usages.reduce((total, next) => total + Number(parseQuantity(next[resource]).nanos) / 1e9, 0);
  return {
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    cpu: sum('cpu'),
    memory: Math.round(sum('memory')),
  };
}
