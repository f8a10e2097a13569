import { useMemo, useState } from 'react';
import { nameOfType } from '../cluster';
import {
  type FeedSnapshot,
  type KubernetesObject,
  type ResourceType,
  type Selection,
  type TableColumn,
  type TableRow,
} from '../kubernetes';
import { useCluster, useFeed } from '../kubernetes-react';
import { add, none, type Resources, toResources } from '../overview/resources';
import { formatBytes, formatCores } from '../quantity';
import { Measurement } from './sort-key';

/** A PodMetrics or NodeMetrics object of `metrics.k8s.io`. */
interface Metrics extends KubernetesObject {
  usage?: Record<string, string>;
  containers?: { usage?: Record<string, string> }[];
}

type Table = Pick<FeedSnapshot<TableRow>, 'items' | 'columns'>;

const measured = new Set(['pods', 'nodes']);
const usageColumns = ['CPU', 'Memory'].map((name): TableColumn => ({
  name,
  type: 'string',
  format: '',
  description: '',
  priority: 0,
}));
/** Sorts below all usage. */
const unmeasured = new Measurement(-1, '');

const keyOf = ({ metadata }: KubernetesObject) => `${metadata.namespace}/${metadata.name}`;

function usageOf({ usage, containers = [{ usage }] }: Metrics): Resources {
  return containers.map((each) => toResources(each.usage)).reduce(add, none);
}

/** Appends CPU and memory to rows. A row stays the same object while neither it nor the metrics change. */
export class UsageCells {
  private metrics: readonly Metrics[] = [];
  private usage = new Map<string, Resources>();
  private rows = new WeakMap<TableRow, TableRow>();

  append(items: readonly TableRow[], metrics: readonly Metrics[]): TableRow[] {
    if (metrics !== this.metrics) {
      this.metrics = metrics;
      this.usage = new Map(metrics.map((each) => [keyOf(each), usageOf(each)]));
      this.rows = new WeakMap();
    }
    return items.map((row) => this.rows.get(row) ?? this.extend(row));
  }

  private extend(row: TableRow): TableRow {
    const usage = this.usage.get(keyOf(row.object));
    const cells = usage
      ? [new Measurement(usage.cpu, formatCores(usage.cpu)), new Measurement(usage.memory, formatBytes(usage.memory))]
      : [unmeasured, unmeasured];
    const extended = { object: row.object, cells: [...row.cells, ...cells] };
    this.rows.set(row, extended);
    return extended;
  }
}

/** The table of pods or nodes with the columns of `kubectl top`, if the user may read the metrics. Other tables stay as they are. */
export function useUsageColumns(
  type: ResourceType,
  { namespace, labelSelector }: Selection,
  { items, columns }: Table,
): Table & { isUsageEmpty: boolean } {
  const { discovery, feeds } = useCluster();
  const metricsType = measured.has(nameOfType(type)) ? discovery.find('metrics.k8s.io', type.plural) : undefined;
  const feed = useFeed(metricsType && feeds.objects<Metrics>(metricsType, { namespace, labelSelector }));
  const metrics = feed?.error ? undefined : feed?.items;
  const [cells] = useState(() => new UsageCells());
  const hasUsage = metrics !== undefined;
  return {
    isUsageEmpty: metrics?.length === 0 && feed?.phase !== 'loading' && items.length > 0,
    items: useMemo(() => (metrics ? cells.append(items, metrics) : items), [cells, items, metrics]),
    columns: useMemo(() => (hasUsage ? [...columns, ...usageColumns] : columns), [columns, hasUsage]),
  };
}
