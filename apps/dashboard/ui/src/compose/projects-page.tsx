import { findType, useNamespace } from '../cluster';
import { Notice, PlainTable, Section, Spinner, Status } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type Selection } from '../kubernetes';
import { useCluster, useFeeds } from '../kubernetes-react';
import { TabLink } from '../resource-list';
import { Link, objectPath, projectPath } from '../router';
import { usePageTitle } from '../router/page-title';
import { RequestError } from '../tools/common/request-error';
import { type ComposeService, groupProjects, projectLabel, workloadResources } from './projects';

const messages = defineMessages({
  en: {
    title: 'Compose projects',
    loading: 'Loading',
    none: 'No Compose projects',
    service: 'Service',
    status: 'Status',
    ports: 'Published ports',
    dependencies: 'Depends on',
    actions: 'Actions',
  },
  zh: {
    title: 'Compose 项目',
    loading: '正在加载',
    none: '没有 Compose 项目',
    service: '服务',
    status: '状态',
    ports: '发布的端口',
    dependencies: '依赖',
    actions: '操作',
  },
});

/** The projects of `nestor compose`. */
export function ProjectsPage() {
  const t = useMessages(messages);
  usePageTitle(t.title);
  const { projects, error, isLoading } = useProjects({ namespace: useNamespace(), labelSelector: projectLabel });
  if (error) return <RequestError error={error} />;
  if (isLoading) return <Spinner label={t.loading} isPage />;
  return (
    <div className="object-page">
      <h1>{t.title}</h1>
      {projects.size === 0 && <Notice kind="empty" title={t.none} />}
      {[...projects]
        .sort(([a], [b]) => a.localeCompare(b))
        .map(([title, services]) => (
          <Section key={title} title={<Link to={projectPath(services[0]!.project)}>{title}</Link>}>
            <ServiceTable services={services} />
          </Section>
        ))}
    </div>
  );
}

export function useProjects(selection: Selection) {
  const { discovery, feeds } = useCluster();
  const types = ['pods', 'services', ...workloadResources].flatMap((resource) => findType(discovery, resource) ?? []);
  const snapshots = useFeeds(types.map((type) => feeds.objects(type, selection)));
  const [pods = [], services = [], ...others] = snapshots.map(({ items }) => items);
  const workloads = workloadResources.flatMap((resource, index) =>
    (others[index] ?? []).map((object) => ({ resource, object })),
  );
  return {
    projects: groupProjects(workloads, pods, services),
    error: snapshots.find((snapshot) => snapshot.error)?.error,
    isLoading: snapshots.some(({ phase }) => phase === 'loading'),
  };
}

export function ServiceTable({ services }: { services: readonly ComposeService[] }) {
  const t = useMessages(messages);
  return (
    <PlainTable columns={[t.service, t.status, t.ports, t.dependencies, t.actions]}>
      {services.map((service) => (
        <ServiceRow key={objectPath(service.workload)} {...service} />
      ))}
    </PlainTable>
  );
}

function ServiceRow({ name, workload, state, runningPod, ports, dependencies }: ComposeService) {
  const t = useMessages(messages);
  return (
    <tr>
      <td>
        <Link to={objectPath(workload)}>{name}</Link>
      </td>
      <td>
        <Status>{state}</Status>
      </td>
      <td data-label={t.ports}>{ports.join(', ')}</td>
      <td data-label={t.dependencies}>{dependencies.join(', ')}</td>
      <td>
        <TabLink path={objectPath(workload)} tab="logs" />
        {runningPod && (
          <TabLink path={objectPath({ ...workload, resource: 'pods', name: runningPod })} tab="terminal" />
        )}
      </td>
    </tr>
  );
}
