import { badRequest } from '#machinery';
import { type SubresourceHandler } from '../subresource-handler';
import { type PodRequestDependencies, targetContainer, targetPod } from './pod-target';

/**
 * Handles `exec`, `attach` and `portforward` requests without an upgrade. It reports other errors first, then that an
 * upgrade is required. Upgrade requests never reach this handler.
 */
export function withoutUpgradeHandler(
  { table, reader, nodes }: PodRequestDependencies,
  needsContainer: boolean,
): SubresourceHandler {
  const refuse: SubresourceHandler['get'] = async (request, info) => {
    const pod = await targetPod(table, reader, info);
    if (needsContainer) targetContainer(pod, request.query.get('container') ?? '');
    nodes.agentOf(pod);
    throw badRequest('Upgrade request required');
  };
  return { get: refuse, create: refuse };
}
