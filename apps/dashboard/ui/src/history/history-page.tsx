import { SelectField, Tabs, TextField } from '../components';
import { useNamespace } from '../cluster';
import { defineMessages, useMessages } from '../i18n';
import { replaceQuery, useLocation } from '../router';
import { usePageTitle } from '../router/page-title';
import { HistoryList } from './history-list';
import { type Period, historyPath, periods } from './requests';

const messages = defineMessages({
  en: {
    title: 'History',
    what: 'What to show',
    changes: 'Changes',
    events: 'Events',
    period: 'Period',
    kind: 'Kind',
    name: 'Name',
    '1h': 'Last hour',
    '6h': 'Last 6 hours',
    '24h': 'Last day',
    '7d': 'Last week',
    '30d': 'Last 30 days',
    author: 'Changed by',
    users: 'Users',
    anyone: 'Anyone, also the cluster itself',
    export: 'Export',
  },
  zh: {
    title: '历史',
    what: '显示内容',
    changes: '更改',
    events: '事件',
    period: '时间范围',
    kind: '类型',
    name: '名称',
    '1h': '最近 1 小时',
    '6h': '最近 6 小时',
    '24h': '最近 1 天',
    '7d': '最近 1 周',
    '30d': '最近 30 天',
    author: '更改者',
    users: '用户',
    anyone: '所有人，包括集群自身',
    export: '导出',
  },
});

const collections = ['changes', 'events'] as const;

/** What the API forgets: who changed what, and events of the last weeks. */
export function HistoryPage() {
  const t = useMessages(messages);
  usePageTitle(t.title);
  const namespace = useNamespace();
  const { query: parameters } = useLocation();
  const collection = collections.find((id) => id === parameters.get('show')) ?? 'changes';
  const since: Period = periods.find((id) => id === parameters.get('since')) ?? '24h';
  const kind = parameters.get('kind') ?? '';
  const name = parameters.get('name') ?? '';
  const isByUsers = collection === 'changes' && parameters.get('by') !== 'anyone';
  const by = isByUsers ? ('users' as const) : undefined;
  const query = { namespace, kind: kind || undefined, name: name || undefined, since, by };
  return (
    <div className="object-page">
      <div className="page-header">
        <h1>{t.title}</h1>
        <span className="spacer" />
        {(['csv', 'json'] as const).map((format) => (
          <a key={format} className="button" href={historyPath(collection, query, { format })} download>
            {t.export} {format.toUpperCase()}
          </a>
        ))}
      </div>
      <div className="history-filter">
        <SelectField label={t.period} value={since} onChange={(value) => replaceQuery({ since: value })}>
          {periods.map((id) => (
            <option key={id} value={id}>
              {t[id]}
            </option>
          ))}
        </SelectField>
        <QueryField label={t.kind} parameter="kind" value={kind} />
        <QueryField label={t.name} parameter="name" value={name} />
        {collection === 'changes' && (
          <SelectField
            label={t.author}
            value={isByUsers ? 'users' : 'anyone'}
            onChange={(value) => replaceQuery({ by: value })}
          >
            <option value="users">{t.users}</option>
            <option value="anyone">{t.anyone}</option>
          </SelectField>
        )}
      </div>
      <Tabs
        label={t.what}
        tabs={collections.map((id) => ({ id, label: t[id] }))}
        selected={collection}
        onSelect={(show) => replaceQuery({ show })}
      >
        <HistoryList key={collection} collection={collection} query={query} />
      </Tabs>
    </div>
  );
}

/** Searches when the user has finished typing. */
function QueryField({ label, parameter, value }: { label: string; parameter: string; value: string }) {
  return (
    <TextField
      label={label}
      key={value}
      defaultValue={value}
      onBlur={(event) => replaceQuery({ [parameter]: event.target.value.trim() })}
      onKeyDown={(event) => event.key === 'Enter' && event.currentTarget.blur()}
    />
  );
}
