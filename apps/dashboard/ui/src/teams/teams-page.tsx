import type { ResourceQuota, RoleBinding } from '#api';
import { Spinner } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject } from '../kubernetes';
import { type Cluster, useCluster } from '../kubernetes-react';
import { RowTable } from '../operations';
import { Meter } from '../overview/meter';
import { parseQuantity } from '../quantity';
import { Link, objectPath } from '../router';
import { usePageTitle } from '../router/page-title';
import { RequestError } from '../tools/common/request-error';
import { usePolled } from '../use-polled';
import { listVisible, teamOf, unlessHidden } from './list-visible';

const messages = defineMessages({
  en: {
    title: 'Teams',
    loading: 'Loading',
    none: 'No teams. An administrator creates one with nestor team add.',
    team: 'Team',
    namespace: 'Namespace',
    domains: 'Domains',
    members: 'Members',
    noMembers: 'Seeing members needs the role admin.',
    quota: 'Usage and quota',
    all: 'All limits',
  },
  zh: {
    title: '团队',
    loading: '正在加载',
    none: '没有团队。管理员可以用 nestor team add 创建。',
    team: '团队',
    namespace: '命名空间',
    domains: '域名',
    members: '成员',
    noMembers: '查看成员需要 admin 角色。',
    quota: '用量和配额',
    all: '全部限额',
  },
});

/** Other limits are shown when half of them is used. */
const mainLimits = ['requests.storage', 'limits.memory', 'requests.cpu', 'pods'];

/** One row for each namespace of a team, because roles and quotas apply to a namespace. */
async function loadTeams(cluster: Cluster, signal: AbortSignal) {
  const [namespaces, quotas, bindings = []] = await Promise.all([
    listVisible(cluster, 'namespaces', signal),
    listVisible<ResourceQuota & KubernetesObject>(cluster, 'resourcequotas', signal),
    listVisible<RoleBinding & KubernetesObject>(cluster, 'rolebindings.rbac.authorization.k8s.io', signal).catch(
      unlessHidden,
    ),
  ]);
  const seesMembers = cluster.ownNamespaces.length === 0 && bindings.length > 0;
  const rows = namespaces.filter(teamOf).map((namespace) => {
    const { name = '', annotations } = namespace.metadata;
    const isInside = ({ metadata }: KubernetesObject) => metadata.namespace === name;
    // The namespace's own ServiceAccounts belong to its applications.
    const members = bindings
      .filter(isInside)
      .flatMap(({ subjects = [], roleRef }) =>
        subjects
          .filter((one) => one.kind !== 'ServiceAccount' || (one.namespace ?? name) !== name)
          .map((one) => `${one.name} (${roleRef.name})`),
      );
    const domains = annotations?.['nestor.dev/domains']?.replaceAll(',', ', ');
    return {
      name,
      team: teamOf(namespace) ?? '',
      domains,
      members: members.join(', ') || (seesMembers && '–'),
      quotas: quotas.filter(isInside),
    };
  });
  return rows.sort((a, b) => a.team.localeCompare(b.team));
}

export function TeamsPage() {
  const t = useMessages(messages);
  usePageTitle(t.title);
  const cluster = useCluster();
  const { value: rows, error } = usePolled((signal) => loadTeams(cluster, signal), [cluster]);
  return (
    <div className="object-page">
      <h1>{t.title}</h1>
      {error ? <RequestError error={error} /> : !rows && <Spinner label={t.loading} isPage />}
      {rows && (
        <div className="card section">
          <RowTable
            rows={rows}
            rowKey={({ name }) => name}
            empty={t.none}
            columns={[
              [t.team, ({ team }) => <strong>{team}</strong>],
              [t.namespace, ({ name }) => <Link to={objectPath({ resource: 'namespaces', name })}>{name}</Link>],
              [t.domains, ({ domains }) => domains],
              [t.members, ({ members }) => members || <span className="muted">{t.noMembers}</span>],
              [t.quota, ({ quotas }) => quotas.map((quota) => <QuotaUsage key={quota.metadata.name} {...quota} />)],
            ]}
          />
        </div>
      )}
    </div>
  );
}

function QuotaUsage({ metadata, spec, status }: ResourceQuota & KubernetesObject) {
  const t = useMessages(messages);
  return (
    <div>
      {Object.entries(spec?.hard ?? {}).map(([name, limit]) => {
        const used = status?.used?.[name] ?? '0';
        const [value = 0, of = 0] = [used, limit].map(parseQuantity);
        if (!mainLimits.includes(name) && value < of / 2) return undefined;
        return <Meter key={name} label={name} value={value} of={of} text={`${used} / ${limit}`} kind="usage" />;
      })}
      <Link to={objectPath({ name: '', ...metadata, resource: 'resourcequotas' })}>{t.all}</Link>
    </div>
  );
}
