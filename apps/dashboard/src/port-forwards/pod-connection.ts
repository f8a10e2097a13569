import { type Duplex } from 'node:stream';
import { portForwardStream } from '#client/streams';
import { type ApiServers } from '../cluster/api-servers';
import { type Credentials } from '../cluster/credentials';

export interface PodPort {
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
}

/**
 * Opens a TCP connection to a pod through `pods/portforward`. The stream fails if nothing listens on the port.
 * @throws ApiError if the user lacks the permission, or the pod does not run
 */
export async function connectToPod(
  apiServers: ApiServers,
  credentials: Credentials,
  { namespace, pod, port }: PodPort,
): Promise<Duplex> {
  const path = `/api/v1/namespaces/${namespace}/pods/${pod}/portforward?ports=${port}`;
  return portForwardStream(await apiServers.openWebSocket(credentials, path, 'v4.channel.k8s.io'));
}
