import { defineResource, KubeClient, type Logger, Reconciler, resources, type Stored } from '@nestor/operator';
import { type RunningOperator } from 'nestor/operator';
import { z } from 'zod';

const Site = defineResource({
  group: 'example.com',
  version: 'v1',
  kind: 'Site',
  spec: z.object({ replicas: z.int().min(1) }),
  status: z.object({ url: z.string() }),
});

@Reconciler({ for: Site, owns: [resources.deployments] })
export class SiteReconciler {
  constructor(private readonly client: KubeClient) {}

  async reconcile(site: Stored<typeof Site>) {
    const replicas: number = site.spec.replicas;
    const namespace: string = site.metadata.namespace;
    const page = await this.client.apply(resources.configMaps, { metadata: { name: 'page', namespace } });
    page.metadata.namespace satisfies string;
    (await this.client.applyStatus(Site, site, {})) satisfies Stored<typeof Site>;
    // @ts-expect-error -- the schema has no such field
    void site.spec.replicsa;
    // @ts-expect-error -- cached objects are read-only
    site.spec.replicas = 2;
    // @ts-expect-error -- built-in resources are typed
    await this.client.apply(resources.deployments, { spec: { replicas: String(replicas) } });
    // @ts-expect-error -- and so is the status
    await this.client.applyStatus(Site, site, { url: 1 });
  }
}

const Zone = defineResource({ group: 'example.com', version: 'v1', kind: 'Zone', scope: 'Cluster', spec: z.object() });

export function namespacesOf(zone: Stored<typeof Zone>, pod: Stored<typeof resources.pods>): string[] {
  // @ts-expect-error -- a cluster-scoped object has no namespace
  const none: string = zone.metadata.namespace;
  return [none, pod.metadata.namespace];
}

export function report(operator: RunningOperator, logger: Logger): void {
  logger.info(operator.problems().join());
  // @ts-expect-error -- the types of bundled libraries are included
  logger.shout('');
}
