import { type ReactNode, useCallback } from 'react';
import { Age, Button, Notice, Spinner, Status } from '../components';
import { nameOfType } from '../cluster';
import { defineMessages, useMessages } from '../i18n';
import { useCluster } from '../kubernetes-react';
import { Link, objectPath } from '../router';
import { usePages } from '../use-pages';
import { shortUserName } from '../user-name';
import { ChangedFields } from './changed-fields';
import { type Change, fetchHistory, type HistoryItems, type HistoryQuery, type PastEvent } from './requests';

const messages = defineMessages({
  en: {
    loading: 'Loading',
    more: 'Show older ones',
    none: 'Nothing happened in this period',
    forbidden: 'You may not see this part of the history',
    choose: 'Choose a namespace that your account has access to.',
    failed: 'The history cannot be loaded',
    create: 'created',
    request: (action: string) => `requested the action ${action}:`,
    result: 'See whether it succeeded',
    update: 'changed',
    delete: 'deleted',
    times: (count: number) => `${count} times`,
  },
  zh: {
    loading: '正在加载',
    more: '显示更早的记录',
    none: '此期间没有记录',
    forbidden: '您无权查看这部分历史',
    choose: '请选择您有权访问的命名空间。',
    failed: '无法加载历史记录',
    create: '创建了',
    request: (action) => `请求了操作 ${action}：`,
    result: '查看是否成功',
    update: '更改了',
    delete: '删除了',
    times: (count) => `${count} 次`,
  },
});

interface HistoryListProps {
  collection: keyof HistoryItems;
  query: HistoryQuery;
}

/** What happened, the latest first. */
export function HistoryList({ collection, query }: HistoryListProps) {
  const t = useMessages(messages);
  const { items, isLoading, error, loadMore } = useHistory(collection, query);
  if (error) {
    const isForbidden = error.code === 403;
    return (
      <Notice kind={isForbidden ? 'forbidden' : 'error'} title={isForbidden ? t.forbidden : t.failed}>
        {isForbidden ? t.choose : error.message}
      </Notice>
    );
  }
  if (items.length === 0) {
    return isLoading ? <Spinner label={t.loading} isPage /> : <Notice kind="empty" title={t.none} />;
  }
  return (
    <>
      <ol className="history card">
        {items.map((item) => (
          <li key={item.id}>{'verb' in item ? <ChangeItem change={item} /> : <EventItem event={item} />}</li>
        ))}
      </ol>
      {loadMore && (
        <Button isBusy={isLoading} onClick={loadMore}>
          {t.more}
        </Button>
      )}
    </>
  );
}

function Entry({ time, title, children }: { time: string; title: ReactNode; children: ReactNode }) {
  return (
    <>
      <div className="history-title">
        <span>{title}</span>
        <span className="muted small">
          <Age since={time} />
        </span>
      </div>
      {children}
    </>
  );
}

function ObjectName({ resource, kind, namespace, name }: ObjectNameProps) {
  const place = namespace || undefined;
  return (
    <>
      {resource ? <Link to={objectPath({ resource, namespace: place, name })}>{name}</Link> : name}{' '}
      <span className="muted small">{place ? `${kind} · ${place}` : kind}</span>
    </>
  );
}

interface ObjectNameProps {
  resource: string | undefined;
  kind: string;
  namespace?: string | undefined;
  name: string;
}

function EventItem({ event }: { event: PastEvent }) {
  const t = useMessages(messages);
  const { discovery } = useCluster();
  const { time, kind, namespace, name, type, reason, message, count } = event;
  // The event does not say to which API group the kind belongs.
  const found = discovery.types.find((each) => each.kind === kind);
  return (
    <Entry
      time={time}
      title={<ObjectName resource={found && nameOfType(found)} kind={kind} namespace={namespace} name={name} />}
    >
      <p>
        <Status tone={type === 'Warning' ? 'progress' : 'neutral'}>{reason}</Status>{' '}
        {count > 1 && <span className="muted small">{t.times(count)}</span>}
      </p>
      <p className="muted">{message}</p>
    </Entry>
  );
}

function ChangeItem({ change }: { change: Change }) {
  const t = useMessages(messages);
  const { time, user, manager, verb, group, resource, kind, namespace, name } = change;
  // The actions of servers are recorded with their options, and create no object.
  const action = kind === 'ServerAction' ? (change.changes[0]?.after as { spec: { type?: string } }) : undefined;
  const { type = '', ...given } = action?.spec ?? {};
  const options = Object.entries(given).map(([path, after]) => ({ path, after }));
  const results = namespace ? `kind=PersistentVolumeClaim&name=${name}` : 'kind=ServerAction';
  return (
    <Entry
      time={time}
      title={
        <>
          <strong title={user}>{shortUserName(user)}</strong> {action ? t.request(type) : t[verb]}{' '}
          <ObjectName
            resource={action ? undefined : nameOfType({ group, plural: resource })}
            kind={kind}
            namespace={namespace}
            name={name}
          />
        </>
      }
    >
      {manager && <p className="muted small">{manager}</p>}
      {action && <ChangedFields change={{ ...change, changes: options }} />}
      {action && <Link to={`/history?show=events&since=30d&${results}`}>{t.result}</Link>}
      {verb === 'update' && <ChangedFields change={change} />}
    </Entry>
  );
}

/** The latest items first. */
function useHistory<Collection extends keyof HistoryItems>(
  collection: Collection,
  { namespace, kind, name, by, since }: HistoryQuery,
) {
  const load = useCallback(
    async (token: string | undefined, signal: AbortSignal) => {
      const page = await fetchHistory(collection, { namespace, kind, name, by, since }, token, signal);
      return { items: page.items, next: page.continue };
    },
    [collection, namespace, kind, name, by, since],
  );
  return usePages<HistoryItems[Collection]>(load);
}
