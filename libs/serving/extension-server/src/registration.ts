import { ensureObject, publishService, sliceOf } from '#serving/announcer';
import { type APIService, resources, type Service } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, ignoring } from '#machinery';
import { type ServedApi } from './api-registry';
import { type ServerConfig } from './server-config';

const serviceNamespace = 'kube-system';
const portName = 'https';
/** Between two checks of an APIService. */
const checkMs = 60_000;

/** Name of the EndpointSlice and the Lease of a replica. */
export function endpointName({ service, replica }: Pick<ServerConfig, 'service' | 'replica'>): string {
  return `${service.name}-${replica}`;
}

function serviceNamed(name: string): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: serviceNamespace, name },
    spec: { type: 'ClusterIP', ports: [{ name: portName, port: 443, protocol: 'TCP', targetPort: 443 }] },
  };
}

/** Publishes a replica as an endpoint of the Service. */
export function publishEndpoint(config: ServerConfig, address: string, port: number): Promise<void> {
  const service = serviceNamed(config.service.name);
  const slice = sliceOf(service, {
    name: endpointName(config),
    managedBy: config.service.managedBy,
    addresses: [address],
    ports: [{ name: portName, port, protocol: 'TCP' }],
  });
  return publishService(config.client, { service, slice });
}

/**
 * Registers APIs with the gateways, by an APIService for each. If an APIService names another Service, the user has installed
 * another server for the API, and it stays as it is.
 */
export class ApiRegistration {
  /** When the APIServices were last checked, and whether they existed then. */
  private readonly checked = new Map<string, { readonly at: number; readonly exists: boolean }>();

  constructor(
    private readonly client: ObjectClient,
    private readonly clock: Clock,
    private readonly config: Pick<ServerConfig, 'service' | 'caPem'>,
  ) {}

  /**
   * Creates or updates an APIService, once a minute at most. One that was deleted is only created at the next check, since whoever
   * deletes it may be about to install another server.
   */
  async ensure(api: ServedApi): Promise<void> {
    const wanted = apiServiceOf(api, this.config);
    const name = wanted.metadata?.name ?? '';
    const last = this.checked.get(name);
    const at = this.clock.monotonic();
    if (last !== undefined && at - last.at < checkMs) return;
    if (last?.exists === true && !(await this.exists(name))) {
      this.checked.set(name, { at, exists: false });
      return;
    }
    await ensureObject(this.client, resources.apiServices, wanted, (is) => {
      const { service: current } = is.spec ?? {};
      if (current?.namespace !== serviceNamespace || current.name !== this.config.service.name) return is;
      const annotations = { ...is.metadata?.annotations, ...wanted.metadata?.annotations };
      return { ...is, metadata: { ...is.metadata, annotations }, spec: wanted.spec! };
    });
    this.checked.set(name, { at, exists: true });
  }

  /** Deletes the APIService, unless there are other replicas or it belongs to another server. */
  async remove(api: ServedApi): Promise<void> {
    const { service } = this.config;
    const key = { namespace: '', name: `${api.version}.${api.group}` };
    const labelSelector = `endpointslice.kubernetes.io/managed-by=${service.managedBy}`;
    const { items } = await this.client.list(resources.endpointSlices, { namespace: serviceNamespace, labelSelector });
    if (items.length > 0) return;
    const { spec } = await this.client.get<APIService>(resources.apiServices, key);
    if (spec?.service?.name === service.name) await this.client.delete(resources.apiServices, key);
  }

  private async exists(name: string): Promise<boolean> {
    return (await ignoring(this.client.get(resources.apiServices, { namespace: '', name }), 'NotFound')) !== undefined;
  }
}

function apiServiceOf(api: ServedApi, { service, caPem }: Pick<ServerConfig, 'service' | 'caPem'>): APIService {
  const { group, version, groupPriorityMinimum, versionPriority } = api;
  const apiService: APIService = {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: `${version}.${group}` },
    spec: {
      group,
      version,
      groupPriorityMinimum,
      versionPriority,
      service: { namespace: serviceNamespace, name: service.name, port: 443 },
      caBundle: Buffer.from(caPem).toString('base64'),
    },
  };
  // With it, `kubectl apply` of another server's manifest removes `caBundle`, which the API refuses beside `insecureSkipTLSVerify`.
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': `${JSON.stringify(apiService)}\n` };
  return { ...apiService, metadata: { ...apiService.metadata, annotations } };
}
