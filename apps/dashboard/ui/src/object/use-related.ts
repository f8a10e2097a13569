import { type Ingress, type Pod, type Service } from '../api-types';
import { nameOfType } from '../cluster';
import { type KubernetesObject, type ResourceType } from '../kubernetes';
import { useCluster, useFeed } from '../kubernetes-react';
import { useTable } from '../resource-list';
import { listPath } from '../router';
import { podsOf } from '../tools/common/pods-of';
import { backendsOf, podLabelsOf, reaches, referencesOf } from './references';
import { type RelatedGroup, cellOf, groupOf, linkTo } from './related-object';
import { useDependents } from './use-dependents';
import { useOwners } from './use-owners';

interface Relations {
  /** From what a request reaches first, or from the most distant owner, to the node. Groups in one step are of equal rank. */
  steps: RelatedGroup[][];
  /** What the containers read and mount. */
  uses: RelatedGroup[];
}

/**
 * The objects before and after the shown one: Ingresses and Services that send requests to it, owners, objects that it owns,
 * pods and nodes. They are kept up to date. Objects that the user may not list are missing.
 */
export function useRelated(type: ResourceType, object: KubernetesObject): Relations {
  const { discovery, feeds } = useCluster();
  const { namespace } = object.metadata;
  const typeName = nameOfType(type);
  const isIngress = typeName === 'ingresses.networking.k8s.io';
  const serviceType = discovery.find('', 'services');
  const ingressType = discovery.find('networking.k8s.io', 'ingresses');

  const labels = podLabelsOf(object);
  const wantsServices = labels !== undefined || isIngress;
  const serviceFeed = useFeed(
    wantsServices && serviceType ? feeds.objects<Service>(serviceType, { namespace }) : undefined,
  );
  const backends = isIngress ? backendsOf(object) : [];
  const services = (serviceFeed?.items ?? []).filter((service) =>
    isIngress ? backends.includes(service.metadata.name ?? '') : reaches(service, labels ?? {}),
  );
  const serviceNames = typeName === 'services' ? [object.metadata.name] : services.map(({ metadata }) => metadata.name);
  const wantsIngresses = !isIngress && serviceNames.length > 0 && ingressType;
  const ingressFeed = useFeed(wantsIngresses ? feeds.objects<Ingress>(ingressType, { namespace }) : undefined);
  const ingresses = (ingressFeed?.items ?? []).filter((ingress) =>
    backendsOf(ingress).some((name) => serviceNames.includes(name)),
  );

  const podType = discovery.find('', 'pods');
  const selection = typeName === 'pods' ? undefined : podsOf(type, object);
  const podFeed = useTable(selection && podType, selection);
  const pods = podFeed?.items ?? [];
  const podGroups: RelatedGroup[] = [];
  if (podType && podFeed) {
    const links = pods.map((row) => linkTo(podType, row.object, cellOf(podFeed, row, 'Status')));
    const path = listPath('pods', { namespace: namespace ?? '*', ...selection });
    podGroups.push({ ...groupOf(podType, links), path });
  }
  const nodeNames =
    typeName === 'pods'
      ? [(object as Pod).spec?.nodeName]
      : typeName === 'nodes'
        ? []
        : pods.map((row) => podFeed && cellOf(podFeed, row, 'Node'));
  const nodes = [...new Set(nodeNames)]
    .filter((name): name is string => Boolean(name) && name !== '<none>')
    .sort()
    .map((name) => ({ metadata: { name } }));

  const owners = useOwners(object);
  const dependents = useDependents(type, object, selection !== undefined);

  const steps = [
    groupsOf(ingressType, ingresses),
    isIngress ? [] : groupsOf(serviceType, services),
    ...owners,
    [{ ...groupOf(type, [linkTo(type, object)]), isSelf: true }],
    isIngress ? groupsOf(serviceType, services) : [],
    dependents,
    podGroups,
    groupsOf(discovery.find('', 'nodes'), nodes),
  ];
  const uses = referencesOf(object).flatMap(({ resource, name }) =>
    groupsOf(discovery.find('', resource), [{ metadata: { name, namespace } }]),
  );
  const withObjects = steps.map((groups) => groups.filter(({ objects }) => objects.length > 0));
  return { steps: withObjects.filter((groups) => groups.length > 0), uses };
}

function groupsOf(type: ResourceType | undefined, objects: readonly KubernetesObject[]): RelatedGroup[] {
  if (!type) return [];
  const links = objects.map((object) => linkTo(type, object));
  return [groupOf(type, links)];
}
