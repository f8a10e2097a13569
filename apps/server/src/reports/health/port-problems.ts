import { type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { findUnmarkedPorts, projectLabel } from '#compose/ports';
import { workloadAnnotations } from '#compose/releases';
import { createProblem, type ObjectRef, refOf } from '#diagnosis';
import { type KubernetesObject } from '#machinery';
import { type Finding } from './findings';

/** A workload or Service of a Compose project, with its ports that an earlier version has opened unasked. */
export interface UnmarkedPorts {
  readonly object: ObjectRef;
  readonly service: string;
  readonly ports: readonly string[];
}

const { deployments, daemonSets, jobs, cronJobs, services } = resources;
const openingResources = [deployments, daemonSets, jobs, cronJobs, services] as readonly Resource<KubernetesObject>[];

export async function readUnmarkedPorts(client: ObjectClient): Promise<UnmarkedPorts[]> {
  const lists = openingResources.map(async (resource) => {
    const { items } = await client.list(resource, { labelSelector: projectLabel });
    const apiVersion = [resource.group, resource.version].filter(Boolean).join('/');
    return items.map((item) => ({ ...item, apiVersion, kind: resource.kind }));
  });
  return (await Promise.all(lists))
    .flat()
    .filter(({ metadata }) => metadata?.annotations?.[workloadAnnotations.digest] && !metadata.deletionTimestamp)
    .flatMap((object) => {
      const unmarked = findUnmarkedPorts([object]);
      const service = unmarked[0]?.service;
      return service === undefined ? [] : { object: refOf(object), service, ports: unmarked.map(({ port }) => port) };
    });
}

export function findPortProblems(all: readonly UnmarkedPorts[] = []): Finding[] {
  return all.map(({ object, service, ports }) => ({
    key: `ports/${object.namespace}/${object.kind}/${object.name}`,
    problem: createProblem('port-not-marked', object, { service, ports: ports.join(', ') }, { severity: 'warning' }),
  }));
}
