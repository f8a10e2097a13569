import { type ReactNode } from 'react';
import { Icon, type IconName, Logo } from '../components';
import { nameOfType, pluralTitle, resourceTitles } from '../cluster';
import { useSeesControlPlane } from '../control-plane-access';
import { defineMessages, useMessages } from '../i18n';
import { type ResourceType } from '../kubernetes';
import { useCluster } from '../kubernetes-react';
import { Link, listPath, parsePath, useLocation } from '../router';
import { useSession } from '../session';

/** Built-in resources by topic, in the order of the navigation, as kubectl calls them. */
const sections = [
  {
    id: 'workloads',
    resources: [
      'pods',
      'deployments.apps',
      'statefulsets.apps',
      'daemonsets.apps',
      'jobs.batch',
      'cronjobs.batch',
      'horizontalpodautoscalers.autoscaling',
    ],
  },
  { id: 'network', resources: ['services', 'ingresses.networking.k8s.io', 'networkpolicies.networking.k8s.io'] },
  { id: 'configuration', resources: ['configmaps', 'secrets'] },
  { id: 'storage', resources: ['persistentvolumeclaims', 'persistentvolumes'] },
  {
    id: 'access',
    resources: ['serviceaccounts', 'roles.rbac.authorization.k8s.io', 'rolebindings.rbac.authorization.k8s.io'],
  },
  { id: 'cluster', resources: ['nodes', 'namespaces', 'events'] },
] as const;

/** Pages whose address, route and title have the same name. */
const operationPages = ['control-plane', 'servers', 'backups', 'volumes', 'domains', 'teams'] as const;
/** Their data comes from the servers' API. */
const pagesOfServers = new Set(['servers', 'backups', 'volumes']);

const messages = defineMessages({
  en: {
    navigation: 'Navigation',
    overview: 'Overview',
    logs: 'Logs',
    history: 'History',
    map: 'Map',
    compose: 'Compose projects',
    releases: 'Helm releases',
    forwards: 'Forwarded ports',
    operations: 'Operations',
    'control-plane': 'Control plane',
    servers: 'Servers',
    backups: 'Backups',
    volumes: 'Volumes',
    domains: 'Domains',
    teams: 'Teams',
    access: 'Access control',
    workloads: 'Workloads',
    network: 'Network',
    configuration: 'Configuration',
    storage: 'Storage',
    cluster: 'Cluster',
    custom: 'Custom resources',
    kinds: 'All kinds',
  },
  zh: {
    navigation: '导航',
    overview: '概览',
    logs: '日志',
    history: '历史',
    map: '关系图',
    compose: 'Compose 项目',
    releases: 'Helm 发布',
    forwards: '端口转发',
    operations: '运维',
    'control-plane': '控制平面',
    servers: '服务器',
    backups: '备份',
    volumes: '存储卷',
    domains: '域名',
    teams: '团队',
    access: '访问控制',
    workloads: '工作负载',
    network: '网络',
    configuration: '配置',
    storage: '存储',
    cluster: '集群',
    custom: '自定义资源',
    kinds: '所有类型',
  },
});

function NavLink({ to, icon, isCurrent, children }: NavLinkProps) {
  return (
    <Link className="nav-link" to={to} aria-current={isCurrent ? 'page' : undefined}>
      {icon && <Icon name={icon} />}
      {children}
    </Link>
  );
}

interface NavLinkProps {
  to: string;
  icon?: IconName;
  isCurrent: boolean;
  children: ReactNode;
}

/** More are on the page with all kinds. */
const shownCustomTypes = 8;

/** Kubernetes' own groups have no dot, or end with `.k8s.io`. */
const isCustom = ({ group }: ResourceType) =>
  group.includes('.') && !/[.]k8s[.]io$|^(logs|advice)[.]nestor[.]dev$/.test(group);

export function Sidebar({ isOpen }: { isOpen: boolean }) {
  const t = useMessages(messages);
  const titles = useMessages(resourceTitles);
  const { session } = useSession();
  const { discovery } = useCluster();
  const seesControlPlane = useSeesControlPlane();
  const isOffered = (page: string): boolean => {
    if (page === 'control-plane') return seesControlPlane;
    return session.hasServers || !pagesOfServers.has(page);
  };
  const custom = discovery.types.filter((type) => isCustom(type) && type.verbs.includes('list'));
  const { path } = useLocation();
  const route = parsePath(path);
  const resource = 'resource' in route ? route.resource : undefined;
  return (
    <nav id="navigation" className={isOpen ? 'sidebar open' : 'sidebar'} aria-label={t.navigation}>
      <Link to="/" className="brand">
        <Logo />
        <span className="brand-name">
          Nestor
          <span className="brand-cluster">{session.cluster}</span>
        </span>
      </Link>
      <NavLink to="/" icon="overview" isCurrent={route.page === 'overview'}>
        {t.overview}
      </NavLink>
      <NavLink to="/map" icon="network" isCurrent={route.page === 'map'}>
        {t.map}
      </NavLink>
      {discovery.types.some(({ group }) => group === 'logs.nestor.dev') && (
        <NavLink to="/logs" icon="logs" isCurrent={route.page === 'logs'}>
          {t.logs}
        </NavLink>
      )}
      <NavLink to="/history" icon="history" isCurrent={route.page === 'history'}>
        {t.history}
      </NavLink>
      <NavLink to="/compose" icon="layers" isCurrent={route.page === 'compose' || route.page === 'project'}>
        {t.compose}
      </NavLink>
      <NavLink to="/helm" icon="box" isCurrent={route.page === 'releases' || route.page === 'release'}>
        {t.releases}
      </NavLink>
      {session.forwardsPorts && (
        <NavLink to="/port-forwards" icon="external" isCurrent={route.page === 'port-forwards'}>
          {t.forwards}
        </NavLink>
      )}
      <section className="nav-section" aria-labelledby="nav-operations">
        <h2 id="nav-operations">{t.operations}</h2>
        <ul>
          {operationPages.filter(isOffered).map((page) => (
            <li key={page}>
              <NavLink to={`/${page}`} isCurrent={path === `/${page}`}>
                {t[page]}
              </NavLink>
            </li>
          ))}
        </ul>
      </section>
      {sections.map(({ id, resources }) => (
        <section key={id} className="nav-section" aria-labelledby={`nav-${id}`}>
          <h2 id={`nav-${id}`}>{t[id]}</h2>
          <ul>
            {resources.map((name) => (
              <li key={name}>
                <NavLink to={listPath(name)} isCurrent={name === resource}>
                  {titles[name]}
                </NavLink>
              </li>
            ))}
          </ul>
        </section>
      ))}
      {custom.length > 0 && (
        <section className="nav-section" aria-labelledby="nav-custom">
          <h2 id="nav-custom">{t.custom}</h2>
          <ul>
            {custom.slice(0, shownCustomTypes).map((type) => (
              <li key={nameOfType(type)}>
                <NavLink to={listPath(nameOfType(type))} isCurrent={nameOfType(type) === resource}>
                  {pluralTitle(type)}
                </NavLink>
              </li>
            ))}
          </ul>
        </section>
      )}
      <div className="nav-section">
        <NavLink to="/kinds" icon="layers" isCurrent={route.page === 'kinds'}>
          {t.kinds}
        </NavLink>
      </div>
    </nav>
  );
}
