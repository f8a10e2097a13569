import { useMemo } from 'react';
import { KubernetesClient } from './kubernetes';
import { useSession } from './session';

/** A client for the dashboard's own routes below `/api`, which report errors as the Kubernetes API does. */
export function useDashboardApi(): Pick<KubernetesClient, 'request' | 'send'> {
  const { session, expire } = useSession();
  return useMemo(
    () => new KubernetesClient({ base: '/api', csrfToken: () => session.csrfToken, onUnauthorized: expire }),
    [session, expire],
  );
}
