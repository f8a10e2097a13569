import type { Release } from '#compose/releases';
import { findType, useNamespace } from '../cluster';
import { Age, Section, Status, type Tone } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type FeedSnapshot, type KubernetesObject } from '../kubernetes';
import { useCluster, useFeeds } from '../kubernetes-react';
import { RowTable } from '../operations/row-table';
import { Link, projectPath } from '../router';
import { shortUserName } from '../user-name';
import { type ProjectState, type ProjectSummary, summarizeProjects } from './project-summary';
import { projectLabel, workloadResources } from './projects';
import { ReleaseStatus } from './release-status';
import { formatRelease, releaseLabel, releaseResource } from './releases';

const messages = defineMessages({
  en: {
    title: 'Compose projects',
    project: 'Project',
    domains: 'Domains',
    state: 'State of its services',
    lastRelease: 'Last release',
    outcome: 'Outcome',
    age: 'Age',
    Running: 'Running',
    Completed: 'Completed',
    Pending: 'Not ready',
    Failing: 'Failing',
    PartlyStopped: 'Partly stopped',
    Stopped: 'Stopped',
    Unknown: 'Unknown',
  },
  zh: {
    title: 'Compose 项目',
    project: '项目',
    domains: '域名',
    state: '服务状态',
    lastRelease: '最近的发布',
    outcome: '结果',
    age: '存在时间',
    Running: '运行中',
    Completed: '已完成',
    Pending: '未就绪',
    Failing: '故障',
    PartlyStopped: '部分停止',
    Stopped: '已停止',
    Unknown: '未知',
  },
});

const tones: Record<ProjectState, Tone> = {
  Running: 'success',
  Completed: 'success',
  Pending: 'progress',
  Failing: 'danger',
  PartlyStopped: 'progress',
  Stopped: 'progress',
  Unknown: 'danger',
};

const stateResources = ['pods', ...workloadResources];
const selectors = new Map<string, string | undefined>([
  ...stateResources.map((resource) => [resource, projectLabel] as const),
  ['ingresses.networking.k8s.io', projectLabel],
  ['configmaps', releaseLabel],
  [releaseResource, undefined],
]);

/** Each namespace takes a watch for each of `selectors`. A user with more namespaces sees the chosen one. */
const MAX_NAMESPACES = 8;

/**
 * The overview's list of Compose projects. Shows nothing if there are none.
 * @param isOutdated during an outage, the statuses of pods may be old
 */
export function ProjectsCard({ isOutdated }: { isOutdated: boolean }) {
  const t = useMessages(messages);
  const projects = useProjectSummaries(isOutdated);
  if (projects.length === 0) return null;
  const showHosts = ({ hosts }: ProjectSummary) =>
    hosts.map((host) => (
      <div key={host}>
        <a href={`https://${host}`}>{host}</a>
      </div>
    ));
  const showState = ({ state, culprits }: ProjectSummary) => (
    <>
      <Status tone={tones[state]}>{t[state]}</Status> <span className="muted">{culprits.join(', ')}</span>
    </>
  );
  const showRelease = ({ lastRelease }: ProjectSummary) =>
    lastRelease && (
      <>
        {formatRelease(lastRelease)} <span className="muted">{shortUserName(lastRelease.author)}</span>
      </>
    );
  return (
    <Section title={t.title}>
      <RowTable
        rows={projects}
        rowKey={({ title }) => title}
        empty=""
        columns={[
          [t.project, ({ project, title }) => <Link to={projectPath(project)}>{title}</Link>],
          [t.domains, showHosts],
          [t.state, showState],
          [t.lastRelease, showRelease],
          [t.outcome, ({ lastRelease }) => lastRelease && <ReleaseStatus release={lastRelease} />],
          [t.age, ({ lastRelease }) => lastRelease && <Age since={lastRelease.time} />],
        ]}
      />
    </Section>
  );
}

function useProjectSummaries(isOutdated: boolean): ProjectSummary[] {
  const { discovery, feeds, ownNamespaces } = useCluster();
  const chosen = useNamespace();
  // A user without cluster-wide permissions cannot choose all namespaces, and would never see their projects together.
  const showsOwn = ownNamespaces.length > 0 && ownNamespaces.length <= MAX_NAMESPACES;
  const namespaces = showsOwn ? ownNamespaces : [chosen];
  const sources = namespaces.flatMap((namespace) =>
    [...selectors].flatMap(([resource, labelSelector]) => {
      const type = findType(discovery, resource);
      return type ? { namespace, resource, feed: feeds.objects(type, { namespace, labelSelector }) } : [];
    }),
  );
  const snapshots = useFeeds(sources.map(({ feed }) => feed));
  const summaries = namespaces.flatMap((namespace) => {
    const own = sources.flatMap((one, index) =>
      one.namespace === namespace ? [[one.resource, snapshots[index]!] as const] : [],
    );
    return summarizeSnapshots(new Map(own), isOutdated);
  });
  return summaries.sort((a, b) => a.title.localeCompare(b.title));
}

function summarizeSnapshots(
  snapshots: ReadonlyMap<string, FeedSnapshot<KubernetesObject>>,
  isOutdated: boolean,
): ProjectSummary[] {
  if ([...snapshots.values()].some(({ phase }) => phase === 'loading')) return [];
  const list = (resource: string) => snapshots.get(resource)?.items ?? [];
  const isComplete = (resource: string) => {
    const snapshot = snapshots.get(resource);
    return snapshot?.phase === 'live' && !snapshot.isTruncated;
  };
  return summarizeProjects({
    workloads: workloadResources.flatMap((resource) => list(resource).map((object) => ({ resource, object }))),
    pods: list('pods'),
    ingresses: list('ingresses.networking.k8s.io'),
    records: list('configmaps'),
    releases: list(releaseResource) as readonly (Release & KubernetesObject)[],
    isOutdated: isOutdated || !stateResources.every(isComplete),
  });
}
