import { useEffect, useMemo, useRef, useState, useSyncExternalStore } from 'react';
import { Button, Check, Notice, Select, Spinner } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { type KubernetesObject, type ResourceType } from '../../kubernetes';
import { useCluster, useFeed } from '../../kubernetes-react';
import { RequestError } from '../common/request-error';
import { downloadLogs, saveFile } from './download';
import { LogBuffer } from './log-buffer';
import { containerNames, LogCollector, type LoggingPod, waitingContainers } from './log-collector';
import { LogLines, usePausedLines } from './log-lines';
import { podsOf } from '../common/pods-of';

const messages = defineMessages({
  en: {
    logs: (name: string) => `Logs of ${name}`,
    search: 'Search in the logs',
    container: 'Container',
    all: 'All containers',
    since: 'Time',
    recent: 'Latest lines',
    minutes: (count: number) => `Last ${count} minutes`,
    hours: (count: number) => (count === 1 ? 'Last hour' : `Last ${count} hours`),
    previous: 'Before the last restart',
    wrap: 'Wrap lines',
    times: 'Times',
    pause: 'Pause',
    resume: 'Resume',
    download: 'Download',
    loading: 'Loading the pods',
    noPods: 'No pods',
    unsupported: 'This kind has no pods.',
    noLogs: 'Waiting for lines',
    noPrevious: 'No container has been restarted.',
    lastRun: (container: string, exitCode: number) =>
      `The container “${container}” ended with exit code ${exitCode} and waits for its restart. Its last run is shown.`,
    noMatch: 'No line contains this text.',
    status: (lines: string, pods: number, containers: number) =>
      `${lines} ${lines === '1' ? 'line' : 'lines'} of ${containers} ${containers === 1 ? 'container' : 'containers'} in ${pods} ${pods === 1 ? 'pod' : 'pods'}`,
    limited: (count: number) =>
      `Only the first 50 of ${count} containers are followed. Choose one container to see less.`,
  },
  zh: {
    logs: (name) => `${name} 的日志`,
    search: '在日志中搜索',
    container: '容器',
    all: '所有容器',
    since: '时间',
    recent: '最新的行',
    minutes: (count) => `最近 ${count} 分钟`,
    hours: (count) => `最近 ${count} 小时`,
    previous: '上次重启之前',
    wrap: '自动换行',
    times: '时间戳',
    pause: '暂停',
    resume: '继续',
    download: '下载',
    loading: '正在加载 Pod',
    noPods: '没有 Pod',
    unsupported: '此类型没有 Pod。',
    noLogs: '正在等待日志行',
    noPrevious: '没有容器重启过。',
    lastRun: (container, exitCode) =>
      `容器“${container}”以退出码 ${exitCode} 结束，正在等待重启。此处显示其上一次运行的日志。`,
    noMatch: '没有包含此文本的行。',
    status: (lines, pods, containers) => `${pods} 个 Pod 中 ${containers} 个容器的 ${lines} 行`,
    limited: (count) => `仅跟踪 ${count} 个容器中的前 50 个。请选择一个容器以减少数量。`,
  },
});

interface LogViewerProps {
  type: ResourceType;
  /** A pod, a workload or a Service: the logs of all its pods are shown. */
  object: KubernetesObject;
}

const periods = [300, 900, 3600, 6 * 3600, 24 * 3600];

/** Live logs of all pods of an object. */
export function LogViewer({ type, object }: LogViewerProps) {
  const t = useMessages(messages);
  const { client, discovery, feeds } = useCluster();
  const [container, setContainer] = useState('');
  const [sinceSeconds, setSinceSeconds] = useState(0);
  const [previous, setPrevious] = useState(false);
  const [search, setSearch] = useState('');
  const [isWrapped, setWrapped] = useState(false);
  const [hasTimes, setTimes] = useState(false);
  const [isFollowing, setFollowing] = useState(true);
  const [isSaving, setSaving] = useState(false);
  const [failures, setFailures] = useState<readonly string[]>([]);
  const [count, setCount] = useState(0);

  const podType = discovery.find('', 'pods');
  const selection = podsOf(type, object);
  const pods = useFeed(podType && selection && feeds.objects<LoggingPod>(podType, selection));
  const buffer = useMemo(() => new LogBuffer(client.environment.clock), [client]);
  const live = useSyncExternalStore(buffer.subscribe, buffer.getSnapshot);
  const collector = useRef<LogCollector>(undefined);

  const selected = JSON.stringify(selection);
  useEffect(() => {
    const options = { previous, sinceSeconds: sinceSeconds || undefined, container: container || undefined };
    const current = new LogCollector(client, buffer, options, (source, message) =>
      setFailures((known) => [...new Set([...known, `${source.pod}/${source.container}: ${message}`])].slice(-5)),
    );
    collector.current = current;
    setFailures([]);
    return () => {
      current.stop();
      buffer.clear();
    };
  }, [client, buffer, container, sinceSeconds, previous, selected]);
  const items = pods?.items;
  useEffect(() => {
    if (items) setCount(collector.current?.update(items) ?? 0);
  }, [items, client, buffer, container, sinceSeconds, previous, selected]);

  const { lines, unseen } = usePausedLines(live, isFollowing);
  const wanted = search.toLowerCase();
  const shown = useMemo(
    () => (wanted === '' ? lines : lines.filter(({ text }) => text.toLowerCase().includes(wanted))),
    [lines, wanted],
  );
  if (!selection) return <Notice kind="empty" title={t.unsupported} />;
  if (pods?.phase === 'failed' && pods.error) return <RequestError error={pods.error} />;
  if (!pods || !items || pods.phase === 'loading') return <Spinner label={t.loading} isPage />;

  const names = containerNames(items);
  const waiting = waitingContainers(items).find((each) => container === '' || each.name === container);
  const name = object.metadata.name ?? '';
  const download = async (): Promise<void> => {
    setSaving(true);
    const targets = items.flatMap((pod) =>
      containerNames([pod])
        .filter((own) => container === '' || own === container)
        .map((own) => ({ namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name ?? '', container: own })),
    );
    const content = await downloadLogs(client, targets, { previous, sinceSeconds: sinceSeconds || undefined });
    saveFile(content, `${name}.log`);
    setSaving(false);
  };
  const emptyText = search
    ? t.noMatch
    : items.length === 0
      ? t.noPods
      : previous && count === 0
        ? t.noPrevious
        : t.noLogs;
  return (
    <div className="stack log-viewer">
      <div className="log-tools">
        <input
          type="search"
          className="input"
          aria-label={t.search}
          placeholder={t.search}
          value={search}
          onChange={(event) => setSearch(event.target.value)}
        />
        <Select aria-label={t.container} value={container} onChange={setContainer}>
          <option value="">{t.all}</option>
          {names.map((own) => (
            <option key={own}>{own}</option>
          ))}
        </Select>
        <Select aria-label={t.since} value={sinceSeconds} onChange={(value) => setSinceSeconds(Number(value))}>
          <option value={0}>{t.recent}</option>
          {periods.map((seconds) => (
            <option key={seconds} value={seconds}>
              {seconds < 3600 ? t.minutes(seconds / 60) : t.hours(seconds / 3600)}
            </option>
          ))}
        </Select>
        <Check label={t.previous} isChecked={previous} onChange={setPrevious} />
        <Check label={t.wrap} isChecked={isWrapped} onChange={setWrapped} />
        <Check label={t.times} isChecked={hasTimes} onChange={setTimes} />
        <Button onClick={() => setFollowing(!isFollowing)}>{isFollowing ? t.pause : t.resume}</Button>
        <Button isBusy={isSaving} onClick={() => void download()}>
          {t.download}
        </Button>
      </div>
      {failures.length > 0 && (
        <Notice kind="warning">
          {failures.map((failure) => (
            <p key={failure}>{failure}</p>
          ))}
        </Notice>
      )}
      {waiting && !previous && <Notice kind="info">{t.lastRun(waiting.name, waiting.exitCode)}</Notice>}
      {count > 50 && <Notice kind="info">{t.limited(count)}</Notice>}
      <div className="log-frame">
        {shown.length === 0 ? (
          <Notice kind="empty" title={emptyText} />
        ) : (
          <LogLines
            lines={shown}
            unseen={unseen}
            label={t.logs(name)}
            search={wanted}
            isWrapped={isWrapped}
            hasTimes={hasTimes}
            hasSources={count > 1}
            isFollowing={isFollowing}
            onFollow={setFollowing}
          />
        )}
      </div>
      <p className="muted small">{t.status(shown.length.toLocaleString(), items.length, Math.min(count, 50))}</p>
    </div>
  );
}
