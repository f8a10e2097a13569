import { useEffect, useMemo, useState } from 'react';
import { type Deployment, type Job, type Node, type Pod } from '../api-types';
import { nameOfType, useNamespace } from '../cluster';
import { type ApiError, type KubernetesObject, ResourceFeed, type ResourceType } from '../kubernetes';
import { useCluster, useFeed } from '../kubernetes-react';
import { type Problem, deploymentProblem, jobProblem, nodeProblem, podProblem } from '../problems';
import { type Finding, groupFindings } from './findings';
import { type PodSummary, asPodSummary } from './pod-summary';
import { type Resources, add, none, toResources } from './resources';

export interface Capacity {
  allocatable: Resources & { pods: number };
  requests: Resources;
  limits: Resources;
  pods: number;
  hasMetrics: boolean;
  /** Absent without a metrics service, and until it has responded. */
  usage?: Resources | undefined;
}

export interface Overview {
  isLoading: boolean;
  findings: Finding[];
  nodes: { ready: number; total: number } | undefined;
  pods: { ready: number; total: number } | 'loading' | undefined;
  deployments: { available: number; total: number } | undefined;
  /** Absent if the user may not see nodes, or looks at one namespace. */
  capacity: Capacity | undefined;
  /** Why there is nothing to see. */
  error: ApiError | undefined;
}

interface NodeUsage extends KubernetesObject {
  usage?: Record<string, string>;
}

/** Some problems, such as a pod that never becomes ready, are found by elapsed time and not by a watch event. */
const recheckMs = 10_000;

function useNow(): number {
  const [now, setNow] = useState(() => Date.now());
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), recheckMs);
    return () => clearInterval(timer);
  }, []);
  return now;
}

/** The state of the cluster, or of the chosen namespace, as far as the user may see it. */
export function useOverview(): Overview {
  const { client, discovery, feeds } = useCluster();
  const namespace = useNamespace();
  const now = useNow();

  const podType = discovery.find('', 'pods');
  const nodeType = discovery.find('', 'nodes');
  const deploymentType = discovery.find('apps', 'deployments');
  const jobType = discovery.find('batch', 'jobs');
  const usageType = discovery.find('metrics.k8s.io', 'nodes');

  const podFeed = useMemo(
    () => podType && new ResourceFeed(client, podType, { namespace }, asPodSummary),
    [client, podType, namespace],
  );
  const pods = useFeed(podFeed);
  const nodes = useFeed(nodeType && feeds.objects<Node>(nodeType));
  const deployments = useFeed(deploymentType && feeds.objects<Deployment>(deploymentType, { namespace }));
  const jobs = useFeed(jobType && feeds.objects<Job>(jobType, { namespace }));
  const usages = useFeed(usageType && feeds.objects<NodeUsage>(usageType));

  const findings = useMemo(() => {
    const find = <T extends KubernetesObject>(
      type: ResourceType | undefined,
      items: readonly T[] | undefined,
      problemOf: (object: T) => Problem | undefined,
    ) =>
      (items ?? []).flatMap((object) => {
        const problem = type && problemOf(object);
        return problem ? [{ resource: nameOfType(type), kind: type.kind, object, problem }] : [];
      });
    const suspects = pods?.items.flatMap(({ suspect }) => suspect ?? []);
    return groupFindings([
      ...find(nodeType, nodes?.items, nodeProblem),
      ...find(deploymentType, deployments?.items, deploymentProblem),
      ...find(podType, suspects, (pod: Pod) => podProblem(pod, now)),
      ...find(jobType, jobs?.items, jobProblem),
    ]);
  }, [pods, nodes, deployments, jobs, now, podType, nodeType, deploymentType, jobType]);

  const capacity = useMemo((): Capacity | undefined => {
    if (!nodes?.items.length || !pods || pods.phase === 'loading' || namespace !== undefined) return undefined;
    const allocatable = nodes.items.map(({ status }) => status?.allocatable);
    const usage = usages?.items.map((each) => toResources(each.usage));
    const active = pods.items.filter(({ holdsResources }) => holdsResources);
    return {
      allocatable: {
        ...allocatable.map((each) => toResources(each)).reduce(add, none),
        pods: allocatable.reduce((sum, each) => sum + Number(each?.pods ?? 0), 0),
      },
      requests: active.map(({ requests }) => requests).reduce(add, none),
      limits: active.map(({ limits }) => limits).reduce(add, none),
      pods: active.length,
      hasMetrics: usageType !== undefined,
      usage: usage?.length ? usage.reduce(add, none) : undefined,
    };
  }, [nodes, pods, usages, usageType, namespace]);

  return {
    isLoading: [pods, deployments].some((feed) => feed?.phase === 'loading'),
    findings,
    capacity,
    nodes: nodes?.items.length
      ? {
          ready: nodes.items.filter((node) => nodeProblem(node)?.cause.id !== 'nodeDown').length,
          total: nodes.items.length,
        }
      : undefined,
    pods: pods?.error ? undefined : pods?.phase === 'loading' ? 'loading' : countPods(pods?.items ?? []),
    deployments: deployments?.error ? undefined : countDeployments(deployments?.items ?? []),
    error: pods?.error && deployments?.error,
  };
}

function countPods(pods: readonly PodSummary[]) {
  const expected = pods.filter(({ phase }) => phase !== 'Succeeded');
  return { ready: expected.filter(({ isReady }) => isReady).length, total: expected.length };
}

function countDeployments(deployments: readonly Deployment[]) {
  const isAvailable = ({ spec, status }: Deployment) => (status?.availableReplicas ?? 0) >= (spec?.replicas ?? 1);
  return { available: deployments.filter(isAvailable).length, total: deployments.length };
}
