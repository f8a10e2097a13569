import { groupVersionPath, type Scale, type V2CrossVersionObjectReference, parseGroupVersion } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, hasReason } from '#machinery';
import { type Discovery } from './discovery';

/** An object that autoscalers scale, as its `scale` subresource shows it. */
export interface ScaleTarget {
  readonly path: string;
  readonly scale: DeepReadonly<Scale>;
}

const attempts = 5;

/** Reads and writes the replicas of objects of any kind that has the subresource `scale`. */
export class ScaleTargets {
  constructor(
    private readonly client: ObjectClient,
    private readonly discovery: Discovery,
  ) {}

  async get(namespace: string, reference: DeepReadonly<V2CrossVersionObjectReference>): Promise<ScaleTarget> {
    const { apiVersion = '', kind, name } = reference;
    const { group, version, plural } = await this.discovery.find({ group: parseGroupVersion(apiVersion).group, kind });
    const collection = `${groupVersionPath(group, version)}/namespaces/${encodeURIComponent(namespace)}/${plural}`;
    const path = `${collection}/${encodeURIComponent(name)}/scale`;
    return { path, scale: await this.read(path) };
  }

  /** Sets the replicas. If the object has changed in the meantime, tries again with the new version. */
  async update({ path, scale }: ScaleTarget, replicas: number): Promise<void> {
    for (let attempt = 1, latest = scale; ; attempt++, latest = await this.read(path)) {
      try {
        await this.client.raw({ method: 'PUT', path, body: { ...latest, spec: { ...latest.spec, replicas } } });
        return;
      } catch (error) {
        if (!hasReason(error, 'Conflict') || attempt === attempts) throw error;
      }
    }
  }

  private async read(path: string): Promise<DeepReadonly<Scale>> {
    return (await this.client.raw({ method: 'GET', path })) as unknown as DeepReadonly<Scale>;
  }
}
