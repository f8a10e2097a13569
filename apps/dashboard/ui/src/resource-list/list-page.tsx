import { useEffect, useMemo, useRef, useState } from 'react';
import { Button, Notice, Spinner } from '../components';
import { findType, nameOfType, setNamespace, useNamespace, useRediscovery, useTypeTitle } from '../cluster';
import { defineMessages, useMessages } from '../i18n';
import { type ApiError, type ResourceType } from '../kubernetes';
import { useCluster } from '../kubernetes-react';
import { replaceQuery, useLocation } from '../router';
import { usePageTitle } from '../router/page-title';
import { BulkActions, bulkActionsOf } from '../tools';
import { type ShownColumn, layOutColumns } from './columns';
import { FilterField } from './filter-field';
import { ResourceTable } from './resource-table';
import { RowView, type SortOrder } from './row-view';
import { deselect, emptySelection, uidOf } from './selection';
import { useTable } from './unknown-pods';
import { useUsageColumns } from './usage-columns';

const messages = defineMessages({
  en: {
    loading: 'Loading',
    reconnecting: 'Reconnecting',
    wide: 'More columns',
    noUsage:
      'CPU and Memory are empty: pods are measured once they have run for a short while, and not on a node with the condition ResourceLimitsIgnored.',
    some: (shown: number, all: number) => `${shown.toLocaleString()} of ${all.toLocaleString()}`,
    truncated: 'The first 50,000 objects are shown. Choose a namespace to see the others.',
    unknown: (resource: string) => `The cluster has no resource “${resource}”`,
    none: (kinds: string) => `No ${kinds}`,
    inNamespace: (namespace: string) => `in the namespace “${namespace}”`,
    showAll: 'Show all namespaces',
    noMatch: 'Nothing matches the filter',
    clear: 'Clear the filter',
    forbidden: (kinds: string) => `You may not list ${kinds} here`,
    tryNamespace: 'Your account may have access to single namespaces. Choose one above.',
    failed: (kinds: string) => `${kinds} cannot be listed`,
  },
  zh: {
    loading: '正在加载',
    reconnecting: '正在重新连接',
    wide: '更多列',
    noUsage: 'CPU 和内存列为空：Pod 运行片刻后才有测量值；带有 ResourceLimitsIgnored 状况的节点不提供测量值。',
    some: (shown, all) => `${shown.toLocaleString()} / ${all.toLocaleString()}`,
    truncated: '仅显示前 50,000 个对象。请选择命名空间以查看其他对象。',
    unknown: (resource) => `集群中没有资源“${resource}”`,
    none: (kinds) => `没有 ${kinds}`,
    inNamespace: (namespace) => `（命名空间“${namespace}”）`,
    showAll: '显示所有命名空间',
    noMatch: '没有匹配项',
    clear: '清除筛选',
    forbidden: (kinds) => `您无权在此列出 ${kinds}`,
    tryNamespace: '您的账户可能只能访问部分命名空间，请在上方选择。',
    failed: (kinds) => `无法列出 ${kinds}`,
  },
});

export function ListPage({ resource }: { resource: string }) {
  const t = useMessages(messages);
  const { discovery } = useCluster();
  const rediscover = useRediscovery();
  const type = findType(discovery, resource);
  useEffect(() => {
    if (!type) void rediscover();
  }, [type, rediscover]);
  if (!type) return <Notice kind="empty" title={t.unknown(resource)} />;
  return <TypeList key={nameOfType(type)} type={type} />;
}

/** `age` or `-age`. */
const parseSort = (text: string | null): SortOrder | undefined =>
  text ? { column: text.replace(/^-/, ''), isDescending: text.startsWith('-') } : undefined;
const formatSort = (sort: SortOrder | undefined) => sort && (sort.isDescending ? '-' : '') + sort.column;

/** The latest events first. */
const defaultSort: Record<string, string> = { events: 'Last Seen', 'events.events.k8s.io': 'Last Seen' };

function TypeList({ type }: { type: ResourceType }) {
  const t = useMessages(messages);
  const title = useTypeTitle(type);
  usePageTitle(title);
  const chosen = useNamespace();
  const namespace = type.isNamespaced ? chosen : undefined;
  const { query } = useLocation();
  const labelSelector = query.get('labelSelector') ?? undefined;
  const fieldSelector = query.get('fieldSelector') ?? undefined;
  const feed = useTable(type, { namespace, labelSelector, fieldSelector });
  const { phase, error, isTruncated } = feed;
  const { items, columns: definitions, isUsageEmpty } = useUsageColumns(type, { namespace, labelSelector }, feed);

  const sort = parseSort(query.get('sort') ?? defaultSort[nameOfType(type)] ?? null);
  const isWide = query.has('wide');
  const [filter, setFilter] = useState(query.get('filter') ?? '');
  useEffect(() => {
    const timer = setTimeout(() => {
      if ((new URLSearchParams(location.search).get('filter') ?? '') !== filter) replaceQuery({ filter });
    }, 300);
    return () => clearTimeout(timer);
  }, [filter]);

  const [view] = useState(() => new RowView());
  const rows = view.update(items, definitions, { filter, sort });
  const former = useRef<readonly ShownColumn[]>([]);
  const hasNamespace = type.isNamespaced && namespace === undefined;
  const columns = useMemo(
    () => (former.current = layOutColumns(definitions, rows, { isWide, hasNamespace }, former.current)),
    [definitions, rows, isWide, hasNamespace],
  );

  const [selection, setSelection] = useState(emptySelection);
  const isSelectable = bulkActionsOf(type).length > 0;
  // Objects that have gone are no longer selected.
  const selected = selection.uids.size > 0 ? items.filter((row) => selection.uids.has(uidOf(row))) : [];

  const isEmpty = items.length === 0;
  return (
    <div className="list-page">
      <div className="page-header">
        <h1>{title}</h1>
        {!isEmpty && (
          <span className="count">
            {rows.length === items.length ? items.length.toLocaleString() : t.some(rows.length, items.length)}
          </span>
        )}
        {phase === 'reconnecting' && (
          <span className="live" role="status">
            <span className="spinner-ring" aria-hidden="true" />
            {t.reconnecting}
          </span>
        )}
        <span className="spacer" />
        <FilterField value={filter} onChange={setFilter} />
        {definitions.some(({ priority }) => priority > 0) && (
          <Button aria-pressed={isWide} onClick={() => replaceQuery({ wide: isWide ? undefined : 'true' })}>
            {t.wide}
          </Button>
        )}
      </div>
      {isUsageEmpty && <Notice kind="info">{t.noUsage}</Notice>}
      {isTruncated && <Notice kind="warning">{t.truncated}</Notice>}
      {error && isEmpty ? (
        <Refusal error={error} title={title} isNamespaced={hasNamespace} />
      ) : isEmpty && phase === 'loading' ? (
        <Spinner label={t.loading} isPage />
      ) : isEmpty ? (
        <Notice
          kind="empty"
          title={t.none(title)}
          {...(namespace ? { action: { label: t.showAll, run: () => setNamespace(undefined) } } : {})}
        >
          {namespace && t.inNamespace(namespace)}
        </Notice>
      ) : rows.length === 0 ? (
        <Notice kind="empty" title={t.noMatch} action={{ label: t.clear, run: () => setFilter('') }} />
      ) : (
        <ResourceTable
          type={type}
          label={title}
          columns={columns}
          rows={rows}
          arrivalOf={(row) => view.arrivalOf(row)}
          sort={sort}
          onSort={(order) => replaceQuery({ sort: formatSort(order) })}
          selection={isSelectable ? selection : undefined}
          onSelect={setSelection}
        />
      )}
      <BulkActions
        type={type}
        rows={selected}
        columns={definitions}
        onDone={(uids) => setSelection((former) => deselect(former, uids))}
        onClear={() => setSelection(emptySelection)}
      />
    </div>
  );
}

function Refusal({ error, title, isNamespaced }: { error: ApiError; title: string; isNamespaced: boolean }) {
  const t = useMessages(messages);
  if (error.code === 403) {
    return (
      <Notice kind="forbidden" title={t.forbidden(title)}>
        {isNamespaced ? t.tryNamespace : error.message}
      </Notice>
    );
  }
  return (
    <Notice kind="error" title={t.failed(title)}>
      {error.message}
    </Notice>
  );
}
