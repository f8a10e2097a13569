import { useAccess } from './kubernetes-react';

/** Whether the gateway shows the control plane to this user. False until that is known. */
export function useSeesControlPlane(): boolean {
  const nodes = useAccess({ verb: 'list', resource: 'nodes' });
  const servers = useAccess(
    nodes?.isAllowed === false ? { verb: 'list', group: 'servers.nestor.dev', resource: 'servers' } : undefined,
  );
  return nodes?.isAllowed === true || servers?.isAllowed === true;
}
