import { type FormEvent, lazy, Suspense, useState } from 'react';
import { Button, Field, Notice, Spinner, TextField } from '../components';
import { useNamespace } from '../cluster';
import { defineMessages, useMessages } from '../i18n';
import { useCluster } from '../kubernetes-react';
import { Link, objectPath, replaceQuery, useLocation } from '../router';
import { usePageTitle } from '../router/page-title';
import { printable } from '../tools/logs/log-line';
import { Histogram } from './histogram';
import { type LogEntry, type LogQuery, levelOf } from './requests';
import { useLogSearch } from './use-log-search';

const LiveEntries = lazy(async () => ({ default: (await import('./live-entries')).LiveEntries }));

const messages = defineMessages({
  en: {
    title: 'Logs',
    query: 'Search',
    hint: 'timeout -retry "connection refused" status:500 level:error',
    workload: 'Workload',
    workloadHint: 'deployment/web',
    period: 'Period',
    '15m': 'Last 15 minutes',
    '2h': 'Last 2 hours',
    '24h': 'Last day',
    '7d': 'Last week',
    search: 'Search',
    follow: 'Follow',
    loading: 'Searching',
    none: 'No line matches',
    noneDetail: 'Try a longer period, or fewer words.',
    more: 'Show older lines',
    unavailable: 'This cluster does not keep logs',
    unavailableDetail: 'The logs of running containers are on the pages of pods and workloads.',
    forbidden: 'You may not read logs here',
    choose: 'Choose a namespace that your account has access to.',
    failed: 'The search has failed',
    results: 'Lines, the latest first',
  },
  zh: {
    title: '日志',
    query: '搜索',
    hint: 'timeout -retry "connection refused" status:500 level:error',
    workload: '工作负载',
    workloadHint: 'deployment/web',
    period: '时间范围',
    '15m': '最近 15 分钟',
    '2h': '最近 2 小时',
    '24h': '最近 1 天',
    '7d': '最近 1 周',
    search: '搜索',
    follow: '持续跟踪',
    loading: '正在搜索',
    none: '没有匹配的日志',
    noneDetail: '请尝试更长的时间范围或更少的关键词。',
    more: '显示更早的日志',
    unavailable: '此集群不保存日志',
    unavailableDetail: '运行中容器的日志可在 Pod 和工作负载页面查看。',
    forbidden: '您无权读取此处的日志',
    choose: '请选择您有权访问的命名空间。',
    failed: '搜索失败',
    results: '日志行，最新的在前',
  },
});

const periods = ['15m', '2h', '24h', '7d'] as const;

/** Searches the logs of all containers, also of those that are gone. */
export function LogSearchPage() {
  const t = useMessages(messages);
  usePageTitle(t.title);
  const { discovery } = useCluster();
  const isAvailable = discovery.types.some(({ group }) => group === 'logs.nestor.dev');
  return (
    <div className="object-page">
      <h1>{t.title}</h1>
      {isAvailable ? (
        <LogSearch />
      ) : (
        <Notice kind="empty" title={t.unavailable}>
          {t.unavailableDetail}
        </Notice>
      )}
    </div>
  );
}

function LogSearch() {
  const t = useMessages(messages);
  const namespace = useNamespace();
  const { query: parameters } = useLocation();
  const query = parameters.get('query') ?? '';
  const workload = parameters.get('workload') ?? '';
  const since = periods.find((id) => id === parameters.get('since')) ?? '2h';
  const isFollowing = parameters.has('follow');
  const [attempt, setAttempt] = useState(0);

  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const values = new FormData(event.currentTarget);
    replaceQuery(Object.fromEntries(['query', 'workload', 'since'].map((name) => [name, values.get(name) as string])));
    setAttempt(attempt + 1);
  };
  const search = { namespace, query, workload, since };
  return (
    <>
      <form className="log-search" onSubmit={submit} key={`${query}/${workload}`}>
        <TextField
          label={t.query}
          id="filter"
          name="query"
          type="search"
          autoComplete="on"
          placeholder={t.hint}
          defaultValue={query}
        />
        <TextField label={t.workload} name="workload" placeholder={t.workloadHint} defaultValue={workload} />
        <Field label={t.period}>
          {(attributes) => (
            <select {...attributes} name="since" className="input" defaultValue={since}>
              {periods.map((id) => (
                <option key={id} value={id}>
                  {t[id]}
                </option>
              ))}
            </select>
          )}
        </Field>
        <Button kind="primary" type="submit">
          {t.search}
        </Button>
        <Button aria-pressed={isFollowing} onClick={() => replaceQuery({ follow: isFollowing ? undefined : 'true' })}>
          {t.follow}
        </Button>
      </form>
      {isFollowing ? (
        <Suspense fallback={<Spinner label={t.loading} isPage />}>
          <LiveEntries {...search} />
        </Suspense>
      ) : (
        <FoundEntries search={search} attempt={attempt} />
      )}
    </>
  );
}

/** `attempt` changes when the same search is to run again. */
function FoundEntries({ search, attempt }: { search: LogQuery; attempt: number }) {
  const t = useMessages(messages);
  const { entries, histogram, isLoading, error, loadMore } = useLogSearch(search, attempt);
  if (error) {
    const isForbidden = error.code === 403;
    return (
      <Notice kind={isForbidden ? 'forbidden' : 'error'} title={isForbidden ? t.forbidden : t.failed}>
        {isForbidden ? t.choose : error.message}
      </Notice>
    );
  }
  if (entries.length === 0) {
    if (isLoading) return <Spinner label={t.loading} isPage />;
    return (
      <Notice kind="empty" title={t.none}>
        {t.noneDetail}
      </Notice>
    );
  }
  return (
    <div className="found-entries" aria-busy={isLoading}>
      {histogram && <Histogram histogram={histogram} />}
      <ol className="log-entries card mono" aria-label={t.results}>
        {entries.map((entry, index) => (
          <Entry key={`${index}/${entry.time}`} entry={entry} />
        ))}
      </ol>
      {loadMore && (
        <Button isBusy={isLoading} onClick={loadMore}>
          {t.more}
        </Button>
      )}
    </div>
  );
}

const shownLength = 2000;

function Entry({ entry: { time, namespace, pod, container, level, message } }: { entry: LogEntry }) {
  return (
    <li className={levelOf(level)}>
      <time dateTime={time}>{new Date(time).toLocaleString()}</time>{' '}
      <Link to={objectPath({ resource: 'pods', namespace, name: pod, tab: 'logs' })}>{pod}</Link>{' '}
      <span className="muted">{container}</span>{' '}
      <span className="log-message">{printable(message.slice(0, shownLength))}</span>
    </li>
  );
}
