import { useEffect, useMemo, useState, useSyncExternalStore } from 'react';
import { Notice, Select, Spinner } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { type KubernetesObject, type ResourceType } from '../../kubernetes';
import { useCluster, useFeed } from '../../kubernetes-react';
import { formatBytes, formatCores } from '../../quantity';
import { type Pod } from '../actions/drain-plan';
import { RequestError } from '../common/request-error';
import { podsOf } from '../common/pods-of';
import { Chart } from './chart';
import { hasNoMetrics, UsageSeries, type UsageSubject } from './usage-series';

const messages = defineMessages({
  en: {
    period: 'Period',
    hours: (count: number) => (count === 1 ? 'Last hour' : `Last ${count} hours`),
    days: (count: number) => `Last ${count} days`,
    cpu: 'CPU, in cores',
    memory: 'Memory',
    network: 'Network, a second',
    received: 'Received',
    sent: 'Sent',
    loading: 'Loading',
    noMetrics: 'This cluster has no metrics (metrics.k8s.io).',
    noNetwork: 'There is no recorded network traffic. Live values need the permission to get nodes/proxy.',
    noTraffic: 'No network traffic has been measured yet.',
    noPods: 'No pods use anything at the moment.',
  },
  zh: {
    period: '时间范围',
    hours: (count) => `最近 ${count} 小时`,
    days: (count) => `最近 ${count} 天`,
    cpu: 'CPU（核）',
    memory: '内存',
    network: '网络（每秒）',
    received: '接收',
    sent: '发送',
    loading: '正在加载',
    noMetrics: '此集群没有指标 (metrics.k8s.io)。',
    noNetwork: '没有网络流量记录。查看实时数值需要 get nodes/proxy 权限。',
    noTraffic: '尚未测量到网络流量。',
    noPods: '目前没有 Pod 使用任何资源。',
  },
});

const hours = [1, 6, 24, 7 * 24, 14 * 24];

interface UsageChartsProps {
  type: ResourceType;
  /** A pod, a workload or a node. */
  object: KubernetesObject;
}

/** CPU, memory and network over time. */
export function UsageCharts({ type, object }: UsageChartsProps) {
  const t = useMessages(messages);
  const { discovery, feeds } = useCluster();
  const [period, setPeriod] = useState(1);
  const podType = discovery.find('', 'pods');
  const isNode = type.kind === 'Node';
  const selection = isNode ? undefined : podsOf(type, object);
  const pods = useFeed(podType && selection && feeds.objects<Pod>(podType, selection));
  const { name = '', namespace } = object.metadata;
  const names = isNode ? [name] : (pods?.items ?? []).map(({ metadata }) => metadata.name ?? '');
  const nodes = isNode ? [name] : [...new Set(pods?.items.flatMap(({ spec }) => spec.nodeName ?? []))];
  const subject: UsageSubject = { kind: isNode ? 'Node' : 'Pod', namespace, names: names.sort(), nodes: nodes.sort() };
  if (pods?.phase === 'failed' && pods.error) return <RequestError error={pods.error} />;
  if (!isNode && (!pods || pods.phase === 'loading')) return <Spinner label={t.loading} isPage />;
  if (names.length === 0) return <Notice kind="empty" title={t.noPods} />;
  return (
    <div className="stack">
      <PeriodSelect period={period} setPeriod={setPeriod} />
      <Charts subject={subject} period={period * 3600} />
    </div>
  );
}

export function PeriodSelect({ period, setPeriod }: { period: number; setPeriod: (hours: number) => void }) {
  const t = useMessages(messages);
  return (
    <div>
      <Select aria-label={t.period} value={period} onChange={(value) => setPeriod(Number(value))}>
        {hours.map((count) => (
          <option key={count} value={count}>
            {count <= 24 ? t.hours(count) : t.days(count / 24)}
          </option>
        ))}
      </Select>
    </div>
  );
}

function Charts({ subject, period }: { subject: UsageSubject; period: number }) {
  const t = useMessages(messages);
  const { client } = useCluster();
  const key = JSON.stringify(subject);
  const series = useMemo(() => new UsageSeries(client, JSON.parse(key) as UsageSubject, period), [client, key, period]);
  useEffect(() => {
    series.start();
    return () => series.stop();
  }, [series]);
  const { times, cpu, memory, received, sent, error, networkError } = useSyncExternalStore(
    series.subscribe,
    series.getSnapshot,
  );
  if (error && times.length === 0) {
    return hasNoMetrics(error) ? <Notice kind="empty" title={t.noMetrics} /> : <RequestError error={error} />;
  }
  return (
    <div className="charts">
      <Chart
        title={t.cpu}
        times={times}
        lines={[{ label: t.cpu, color: '--log-0', values: cpu }]}
        format={formatCores}
      />
      <Chart
        title={t.memory}
        times={times}
        lines={[{ label: t.memory, color: '--log-3', values: memory }]}
        format={formatBytes}
        isBinary
      />
      {!received.some((value) => value !== null) ? (
        <Notice kind="info">{networkError ? t.noNetwork : t.noTraffic}</Notice>
      ) : (
        <Chart
          title={t.network}
          times={times}
          lines={[
            { label: t.received, color: '--log-2', values: received },
            { label: t.sent, color: '--log-1', values: sent },
          ]}
          format={formatBytes}
          isBinary
        />
      )}
    </div>
  );
}
