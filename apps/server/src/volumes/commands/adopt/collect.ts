import { resources } from '#api';
import { type ObjectClient } from '#client';
import { controllerOf, formatKey } from '#machinery';
import { teamOf } from '#teams';
import { claimNameOf } from '#volumes';
import { readClaimFacts } from '../../unclaimed/read-claim-facts';
import { type AdoptionFacts, type AdoptionRequest } from './plan';

export async function collectAdoption(client: ObjectClient, request: AdoptionRequest): Promise<AdoptionFacts> {
  const [facts, namespaces, pods] = await Promise.all([
    readClaimFacts(client),
    client.list(resources.namespaces),
    client.list(resources.pods, { fieldSelector: 'spec.nodeName!=' }),
  ]);
  return {
    ...facts,
    request,
    namespaces: Object.fromEntries(
      namespaces.items.map(({ metadata = {} }) => [
        metadata.name ?? '',
        metadata.deletionTimestamp ? 'Terminating' : 'Active',
      ]),
    ),
    teamNamespaces: namespaces.items.flatMap((namespace) => {
      const { name = '', creationTimestamp: createdAt = '' } = namespace.metadata ?? {};
      const team = teamOf(namespace);
      return team === undefined ? [] : { name, team, createdAt };
    }),
    pods: pods.items.flatMap((pod) =>
      (pod.spec?.volumes ?? [])
        .flatMap((volume) => claimNameOf(pod, volume) ?? [])
        .map((claim) => ({
          name: pod.metadata?.name ?? '',
          claim: formatKey(pod.metadata?.namespace ?? '', claim),
          isControlled: controllerOf(pod) !== undefined,
        })),
    ),
  };
}
