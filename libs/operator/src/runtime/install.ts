import { type CustomResourceDefinition, findKind, parseGroupVersion, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type Clock,
  type DeepReadonly,
  findCondition,
  ignoring,
  type KubernetesObject,
  objectKey,
  pollUntil,
} from '#machinery';
import { type ClientConfigOf, crdManifests, webhookConfigurations } from '../manifests/api-extensions';
import { deployedClientConfig } from '../manifests/operator-manifests';
import { configurationResources, convertedCrds, type OperatorDefinition } from '../operator-definition';
import { conversionPath } from '../webhooks/reviews';
import { loopback } from './serve-webhooks';

export interface InstallOptions {
  readonly client: ObjectClient;
  readonly clock: Clock;
  readonly clientConfigOf: ClientConfigOf;
  readonly watchNamespace?: string;
}

const polling = { timeoutMs: 30_000, intervalMs: 20 };

/** Applies the CRDs and the webhook configurations. Resolves when the API serves the CRDs. */
export async function install(operator: OperatorDefinition, options: InstallOptions): Promise<void> {
  const { client, clientConfigOf, watchNamespace } = options;
  const objects: KubernetesObject[] = [
    ...crdManifests(operator, clientConfigOf),
    ...webhookConfigurations(operator, clientConfigOf, { watchNamespace }),
  ];
  await refuseIfDeployed(operator, client);
  // Server-side apply would keep the Service beside the URL.
  for (const crd of await crdsWithConversion(operator, client))
    await redirectConversion(client, crd, { ...clientConfigOf(conversionPath), service: null });
  for (const object of objects) {
    const { group, version } = parseGroupVersion(object.apiVersion ?? '');
    const resource = findKind(group, version, object.kind ?? '')!;
    await client.patch(resource, objectKey(object), 'apply', object, { fieldManager: operator.name, force: true });
  }
  for (const name of operator.crds.keys()) await untilEstablished(name, options);
}

/**
 * Removes the webhook configurations, which would refuse all requests once their server is gone. CRDs stay, with their objects, and
 * their conversion points to the Service of the manifests. Without a conversion webhook, the API would store objects unconverted.
 * @param url only what still points there is changed: a deployment or another process may have taken over
 */
export async function uninstall(operator: OperatorDefinition, client: ObjectClient, url: string): Promise<void> {
  const key = { namespace: '', name: operator.name };
  for (const resource of configurationResources(operator)) {
    const existing = await ignoring(client.get(resource, key), 'NotFound');
    if (existing?.webhooks?.some(({ clientConfig }) => clientConfig.url?.startsWith(url)))
      await ignoring(client.delete(resource, key), 'NotFound');
  }
  for (const crd of await crdsWithConversion(operator, client)) {
    if (crd.spec.conversion?.webhook?.clientConfig?.url?.startsWith(url))
      await redirectConversion(client, crd, deployedClientConfig(operator)(conversionPath));
  }
}

type Crd = DeepReadonly<CustomResourceDefinition>;

async function crdsWithConversion(operator: OperatorDefinition, client: ObjectClient): Promise<Crd[]> {
  const find = (name: string) =>
    ignoring(client.get(resources.customResourceDefinitions, { namespace: '', name }), 'NotFound');
  const found = await Promise.all(convertedCrds(operator).map(find));
  return found.flatMap((crd) => (crd?.spec.conversion?.webhook === undefined ? [] : [crd]));
}

async function redirectConversion(client: ObjectClient, crd: Crd, clientConfig: object): Promise<void> {
  const patch = { spec: { conversion: { webhook: { clientConfig } } } };
  await client.patch(resources.customResourceDefinitions, objectKey(crd), 'merge', patch);
}

/** `install` must not take the webhooks away from an operator that runs in the cluster. */
async function refuseIfDeployed(operator: OperatorDefinition, client: ObjectClient): Promise<void> {
  const { name } = operator;
  for (const resource of configurationResources(operator)) {
    const existing = await ignoring(client.get(resource, { namespace: '', name }), 'NotFound');
    if (existing?.webhooks?.some(({ clientConfig }) => clientConfig.service !== undefined)) {
      throw new Error(`${name} is deployed in this cluster: delete its ${resource.kind}, or start it without install`);
    }
  }
  for (const { metadata, spec } of await crdsWithConversion(operator, client)) {
    const { service, url } = spec.conversion?.webhook?.clientConfig ?? {};
    const isServed = service
      ? await ignoring(client.get(resources.services, service), 'NotFound')
      : !url?.startsWith(`https://${loopback}:`);
    if (!isServed) continue;
    const target = service ? `the Service ${service.namespace}/${service.name}` : url;
    throw new Error(
      `${name} is deployed in this cluster, and ${target} converts ${metadata?.name}: remove it, or start without install`,
    );
  }
}

async function untilEstablished(name: string, { client, clock }: InstallOptions): Promise<void> {
  const isEstablished = await pollUntil(clock, polling, async () => {
    const { status } = await client.get(resources.customResourceDefinitions, { namespace: '', name });
    const names = findCondition(status, 'NamesAccepted');
    if (names?.status === 'False') throw new Error(`the API refuses the names of the CRD ${name}: ${names.message}`);
    return findCondition(status, 'Established')?.status === 'True';
  });
  if (!isEstablished) throw new Error(`the CRD ${name} is not established: see \`kubectl describe crd ${name}\``);
}
