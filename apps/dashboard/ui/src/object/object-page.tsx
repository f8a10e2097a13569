import { type ReactNode, Suspense, useEffect } from 'react';
import { Age, Icon, Notice, Spinner, Tabs } from '../components';
import { findType, nameOfType, useRediscovery, useTypeTitle } from '../cluster';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject, type ResourceType } from '../kubernetes';
import { useCluster, useFeed } from '../kubernetes-react';
import { Link, type ObjectAddress, listPath, navigate, objectPath } from '../router';
import { usePageTitle } from '../router/page-title';
import { ObjectActions } from '../tools';
import { SummaryTab } from './summary-tab';
import { tabsOf } from './tabs';

const messages = defineMessages({
  en: {
    loading: 'Loading',
    tabs: 'Views of this object',
    path: 'Path',
    gone: (kind: string, name: string) => `There is no ${kind} “${name}”`,
    goneDetail: 'It may have been deleted.',
    back: (kinds: string) => `Show all ${kinds}`,
    unknown: (resource: string) => `The cluster has no resource “${resource}”`,
    forbidden: (kind: string) => `You may not see this ${kind}`,
    failed: 'This object cannot be shown',
    deleting: 'This object is being deleted',
    finalizers: (names: string) => `It remains until its finalizers are removed: ${names}`,
    created: 'Created',
    ago: 'ago',
    summary: 'Summary',
    yaml: 'YAML',
    logs: 'Logs',
    terminal: 'Terminal',
    ports: 'Port forwarding',
    usage: 'Usage',
    timeline: 'Timeline',
    history: 'History',
  },
  zh: {
    loading: '正在加载',
    tabs: '对象视图',
    path: '路径',
    gone: (kind, name) => `没有名为“${name}”的 ${kind}`,
    goneDetail: '它可能已被删除。',
    back: (kinds) => `显示所有 ${kinds}`,
    unknown: (resource) => `集群中没有资源“${resource}”`,
    forbidden: (kind) => `您无权查看此 ${kind}`,
    failed: '无法显示此对象',
    deleting: '正在删除此对象',
    finalizers: (names) => `在以下终结器被移除之前，它将继续存在：${names}`,
    created: '创建于',
    ago: '前',
    summary: '摘要',
    yaml: 'YAML',
    logs: '日志',
    terminal: '终端',
    ports: '端口转发',
    usage: '用量',
    timeline: '时间线',
    history: '历史',
  },
});

export function ObjectPage(address: ObjectAddress) {
  const t = useMessages(messages);
  const { discovery } = useCluster();
  const rediscover = useRediscovery();
  const type = findType(discovery, address.resource);
  useEffect(() => {
    if (!type) void rediscover();
  }, [type, rediscover]);
  if (!type) return <Notice kind="empty" title={t.unknown(address.resource)} />;
  return <LoadedObject key={`${address.namespace}/${address.name}`} type={type} {...address} />;
}

function LoadedObject({ type, ...address }: ObjectAddress & { type: ResourceType }) {
  const t = useMessages(messages);
  const { namespace, name } = address;
  usePageTitle(`${name} · ${type.kind}`);
  const { feeds } = useCluster();
  const feed = useFeed(feeds.objects(type, { namespace, fieldSelector: `metadata.name=${name}` }));
  const object = feed.items[0];
  const toList = { label: t.back(useTypeTitle(type)), run: () => navigate(listPath(nameOfType(type))) };

  return (
    <div className="object-page">
      <Breadcrumb type={type} namespace={namespace} />
      {object ? (
        <ObjectView type={type} object={object} tab={address.tab} address={address} />
      ) : feed.error ? (
        <Notice
          kind={feed.error.code === 403 ? 'forbidden' : 'error'}
          title={feed.error.code === 403 ? t.forbidden(type.kind) : t.failed}
        >
          {feed.error.message}
        </Notice>
      ) : feed.phase === 'loading' ? (
        <Spinner label={t.loading} isPage />
      ) : (
        <Notice kind="empty" title={t.gone(type.kind, name)} action={toList}>
          {t.goneDetail}
        </Notice>
      )}
    </div>
  );
}

function Breadcrumb({ type, namespace }: { type: ResourceType; namespace: string | undefined }) {
  const t = useMessages(messages);
  const resource = nameOfType(type);
  const title = useTypeTitle(type);
  return (
    <nav className="breadcrumb" aria-label={t.path}>
      <Link to={listPath(resource)}>{title}</Link>
      {namespace && (
        <>
          <Icon name="chevron-right" size={12} />
          <Link to={listPath(resource, { namespace })}>{namespace}</Link>
        </>
      )}
    </nav>
  );
}

interface ObjectViewProps {
  type: ResourceType;
  object: KubernetesObject;
  tab: string | undefined;
  address: ObjectAddress;
}

function ObjectView({ type, object, tab, address }: ObjectViewProps) {
  const t = useMessages(messages);
  const { metadata } = object;
  const tabs = tabsOf(type);
  const selected = tabs.find(({ id }) => id === tab);
  const content: ReactNode = selected?.render(type, object) ?? <SummaryTab type={type} object={object} />;
  const select = (id: string) =>
    navigate(objectPath({ ...address, tab: id === 'summary' ? undefined : id }), { replace: true });
  return (
    <>
      <div className="page-header">
        <h1>{metadata.name}</h1>
        <span className="muted">
          {type.kind} · {t.created} <Age since={metadata.creationTimestamp} /> {t.ago}
        </span>
        <span className="spacer" />
        <ObjectActions type={type} object={object} onDeleted={() => navigate(listPath(nameOfType(type)))} />
      </div>
      {metadata.deletionTimestamp && (
        <Notice kind="warning" title={t.deleting}>
          {metadata.finalizers?.length ? t.finalizers(metadata.finalizers.join(', ')) : undefined}
        </Notice>
      )}
      <Tabs
        label={t.tabs}
        tabs={[{ id: 'summary', label: t.summary }, ...tabs.map(({ id }) => ({ id, label: t[id] }))]}
        selected={selected?.id ?? 'summary'}
        onSelect={select}
      >
        <Suspense fallback={<Spinner label={t.loading} isPage />}>{content}</Suspense>
      </Tabs>
    </>
  );
}
