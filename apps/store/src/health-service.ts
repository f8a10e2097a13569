import { once } from 'node:events';
import { status } from '@grpc/grpc-js';
import { health, type healthService } from '#protocols/etcd';
import { type StreamingMethods, type UnaryMethods } from './served-method';
import { RpcError } from './status';

const { HealthCheckResponse_ServingStatus: ServingStatus } = health;

/** The service name that means the whole server. There are no others. */
const WHOLE_SERVER = '';

/** gRPC's health protocol. A server that responds is serving. */
export const healthMethods: UnaryMethods<typeof healthService> = {
  async check({ service }) {
    if (service !== WHOLE_SERVER) throw new RpcError(status.NOT_FOUND, 'unknown service');
    return { status: ServingStatus.SERVING };
  },
};

export const watchHealthMethods: StreamingMethods<typeof healthService> = {
  async *watch({ service }, { signal }) {
    yield { status: service === WHOLE_SERVER ? ServingStatus.SERVING : ServingStatus.SERVICE_UNKNOWN };
    // The status never changes while the server runs.
    if (!signal.aborted) await once(signal, 'abort');
    throw signal.reason as Error;
  },
};
