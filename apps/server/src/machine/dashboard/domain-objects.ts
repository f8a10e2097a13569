import { resources } from '#api';
import { type ObjectClient } from '#client';
import { serverPorts } from '#cluster';
import { ignoring, type KubernetesObject } from '#machinery';
import { sliceOf } from '#serving/announcer';
import { dashboardDomainNames } from '#teams';
import { dashboardPeerName } from '../processes/dashboard-key';

const { namespace, annotation } = dashboardDomainNames;
const name = 'nestor-dashboard-domain';
const metadata = { namespace, name };
const namespaceKey = { namespace: '', name: namespace };
const port = { name: 'https', port: serverPorts.dashboard };
export const certificateKey = { namespace, name: `${name}-tls` };

const annotations = {
  'nginx.ingress.kubernetes.io/backend-protocol': 'HTTPS',
  'nginx.ingress.kubernetes.io/proxy-ssl-secret': `${namespace}/${name}`,
  'nginx.ingress.kubernetes.io/proxy-ssl-verify': 'on',
  'nginx.ingress.kubernetes.io/proxy-ssl-name': dashboardPeerName,
  'nginx.ingress.kubernetes.io/proxy-body-size': '4m',
  // Watches, logs and terminals may be silent for as long as a session lasts.
  'nginx.ingress.kubernetes.io/proxy-read-timeout': '43200',
};

/** Keeps all other namespaces from the domain. Rejects if one of them serves it. Null releases it. */
export async function reserveDomain(client: ObjectClient, domain: string | null, dryRun = false): Promise<void> {
  const patch = { metadata: { annotations: { [annotation]: domain } } };
  await client.patch(resources.namespaces, namespaceKey, 'merge', patch, { dryRun });
}

/** Leads the ingress of each server to the dashboard at `address`. `pem` is the file of `createDashboardKey`. */
export async function publishDomain(client: ObjectClient, domain: string, address: string, pem: string): Promise<void> {
  const [key, certificate, ca] = pem.split(/(?=-----BEGIN)/).map(btoa);
  const data = { 'tls.key': key, 'tls.crt': certificate, 'ca.crt': ca };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data };
  const service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: 'None', ports: [port] } };
  const slice = sliceOf(service, { name, managedBy: 'dashboard.nestor', addresses: [address], ports: [port] });
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { name: port.name } } } }];
  const ingress = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { ...metadata, annotations },
    spec: {
      ingressClassName: 'nestor',
      tls: [{ hosts: [domain], secretName: certificateKey.name }],
      rules: [{ host: domain, http: { paths } }],
    },
  };
  const options = { fieldManager: 'nestor', force: true };
  await reserveDomain(client, domain);
  await client.patch(resources.secrets, metadata, 'apply', secret, options);
  await client.patch(resources.services, metadata, 'apply', service, options);
  await client.patch(resources.endpointSlices, metadata, 'apply', slice, options);
  await client.patch(resources.ingresses, metadata, 'apply', ingress, options);
}

/** The certificate stays, as for any deleted Ingress. The reservation goes last, so that an interrupted call is repeated. */
export async function withdrawDomain(client: ObjectClient): Promise<void> {
  const home = await client.get(resources.namespaces, namespaceKey);
  if (home.metadata?.annotations?.[annotation] === undefined) return;
  for (const resource of [resources.ingresses, resources.endpointSlices, resources.services, resources.secrets])
    await ignoring(client.delete<KubernetesObject>(resource, metadata), 'NotFound');
  await reserveDomain(client, null);
}
