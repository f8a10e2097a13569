import type * as api from '#api';
import type { Release } from '#compose/releases';
import { type ComposeService, groupProjects, listHosts, projectLabel, projectTitle, type Workload } from './projects';
import { isUnderWay, mergeReleases, readProjectName, releaseLabel, type ReleaseRow, sortReleases } from './releases';

export type ProjectState = 'Running' | 'Completed' | 'Pending' | 'Failing' | 'PartlyStopped' | 'Stopped' | 'Unknown';

export interface ProjectSummary {
  title: string;
  project: ComposeService['project'];
  hosts: string[];
  state: ProjectState;
  /** The services that keep the project from being `Running`. */
  culprits: string[];
  lastRelease: ReleaseRow | undefined;
}

export interface ProjectSources {
  workloads: readonly Workload[];
  pods: readonly api.Pod[];
  ingresses: readonly api.Ingress[];
  records: readonly api.ConfigMap[];
  releases: readonly Release[];
  /** Whether pods or workloads may be missing or old. */
  isOutdated: boolean;
}

/** The projects that have a service, or a release that runs or waits. */
export function summarizeProjects(sources: ProjectSources): ProjectSummary[] {
  const grouped = groupProjects(sources.workloads, sources.pods, []);
  const addresses = [
    ...[...grouped.values()].map(([first]) => first!.project),
    ...sources.releases
      .filter(isUnderWay)
      .map((one) => ({ namespace: one.metadata?.namespace ?? '', name: readProjectName(one) })),
  ];
  return [...new Map(addresses.map((one) => [projectTitle(one), one]))].map(([title, project]) => {
    const { namespace, name } = project;
    const hasLabel =
      (label: string) =>
      ({ metadata }: Pick<api.Pod, 'metadata'>) =>
        metadata?.namespace === namespace && metadata.labels?.[label] === name;
    const releases = sources.releases.filter(
      (one) => one.metadata?.namespace === namespace && readProjectName(one) === name,
    );
    return {
      title,
      project,
      hosts: listHosts(sources.ingresses.filter(hasLabel(projectLabel))),
      ...(sources.isOutdated ? { state: 'Unknown', culprits: [] } : computeProjectState(grouped.get(title) ?? [])),
      lastRelease: mergeReleases(sources.records.filter(hasLabel(releaseLabel)), sortReleases(releases))[0],
    };
  });
}

/** The worst state of a service decides. Only a Job may have ended in a project that is `Running`. */
function computeProjectState(services: readonly ComposeService[]): Pick<ProjectSummary, 'state' | 'culprits'> {
  if (services.length === 0) return { state: 'Pending', culprits: [] };
  const unfinished = services.filter(({ job, isWithdrawn }) => job?.state !== 'Completed' && !isWithdrawn);
  if (unfinished.length === 0)
    return { state: services.some(({ isWithdrawn }) => isWithdrawn) ? 'Stopped' : 'Completed', culprits: [] };
  const select = (...states: string[]): string[] =>
    unfinished.filter(({ job, state }) => states.includes(job?.state ?? state)).map(({ name }) => name);
  const stopped = select('Stopped', 'Completed');
  if (stopped.length === unfinished.length) return { state: 'Stopped', culprits: [] };
  const problems = [
    { state: 'Failing', culprits: select('Failed', 'NotReady') },
    { state: 'Unknown', culprits: select('Unknown') },
    { state: 'Pending', culprits: select('Pending') },
    { state: 'PartlyStopped', culprits: stopped },
  ] as const;
  return problems.find(({ culprits }) => culprits.length > 0) ?? { state: 'Running', culprits: [] };
}
