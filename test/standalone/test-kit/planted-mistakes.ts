/** Small operators with one mistake each. Without faults all of them work. */
import { type Type } from '@nestjs/common';
import {
  type ConfigMap,
  defineResource,
  InjectLister,
  KubeClient,
  type Lister,
  Operator,
  Reconciler,
  resources,
  type Stored,
} from '#operator';
import { z } from 'zod';

export const Bucket = defineResource({
  group: 'example.com',
  version: 'v1',
  kind: 'Bucket',
  spec: z.object({ size: z.int().default(1) }),
  status: z.object({ phase: z.string().optional() }),
});
type StoredBucket = Stored<typeof Bucket>;

/** The buckets of a provider outside the cluster. */
export const cloud = new Set<string>();

@Reconciler({ for: Bucket })
export class CreateNotIdempotent {
  constructor(private readonly client: KubeClient) {}

  async reconcile(bucket: StoredBucket): Promise<void> {
    if (bucket.status?.phase === 'Ready') return;
    await this.client.create(resources.configMaps, { metadata: { name: bucket.metadata.name } }, { owner: bucket });
    await this.client.applyStatus(Bucket, bucket, { phase: 'Ready' });
  }
}

@Reconciler({ for: Bucket })
export class FinalizerTooLate {
  constructor(private readonly client: KubeClient) {}

  async reconcile(bucket: StoredBucket): Promise<void> {
    if (bucket.metadata.deletionTimestamp === undefined) {
      cloud.add(bucket.metadata.name);
      await this.client.addFinalizer(Bucket, bucket, 'example.com/cleanup');
    } else {
      cloud.delete(bucket.metadata.name);
      await this.client.removeFinalizer(Bucket, bucket, 'example.com/cleanup');
    }
  }
}

@Reconciler({ for: Bucket, owns: [resources.configMaps] })
export class DecisionFromCache {
  constructor(
    private readonly client: KubeClient,
    @InjectLister(resources.configMaps) private readonly maps: Lister<ConfigMap>,
  ) {}

  async reconcile(bucket: StoredBucket): Promise<void> {
    const { name, namespace } = bucket.metadata;
    if (!this.maps.list(namespace).some(({ metadata }) => metadata.labels?.['bucket'] === name)) {
      const metadata = { generateName: `${name}-`, labels: { bucket: name } };
      await this.client.create(resources.configMaps, { metadata }, { owner: bucket });
    }
    await this.client.applyStatus(Bucket, bucket, { phase: 'Ready' });
  }
}

@Reconciler({ for: Bucket })
export class MissedDeletion {
  reconcile(bucket: StoredBucket): Promise<void> {
    cloud.add(bucket.metadata.name);
    return Promise.resolve();
  }

  gone(key: string): void {
    cloud.delete(key.replace('default/', ''));
  }
}

@Reconciler({ for: Bucket })
export class StatusBeforeWork {
  constructor(private readonly client: KubeClient) {}

  async reconcile(bucket: StoredBucket): Promise<void> {
    if (bucket.status?.phase === 'Ready') return;
    await this.client.applyStatus(Bucket, bucket, { phase: 'Ready' });
    await this.client.apply(resources.configMaps, { metadata: { name: bucket.metadata.name } }, { owner: bucket });
  }
}

@Reconciler({ for: Bucket })
export class SwallowedError {
  constructor(private readonly client: KubeClient) {}

  async reconcile(bucket: StoredBucket): Promise<void> {
    await this.client
      .create(resources.configMaps, { metadata: { name: 'a' } }, { owner: bucket })
      .catch(() => undefined);
  }
}

/** Has no mistake. */
@Reconciler({ for: Bucket, finalizer: 'example.com/cleanup' })
export class WithFinalizer {
  reconcile(bucket: StoredBucket): Promise<void> {
    cloud.add(bucket.metadata.name);
    return Promise.resolve();
  }

  finalize(bucket: StoredBucket): Promise<void> {
    cloud.delete(bucket.metadata.name);
    return Promise.resolve();
  }
}

export function operatorOf(reconciler: Type<unknown>): Type<unknown> {
  @Operator({ name: 'bucket-operator', providers: [reconciler] })
  class BucketOperator {}
  return BucketOperator;
}
