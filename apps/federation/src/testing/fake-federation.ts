import { type ResourceDefinition } from '#api';
import { type Cluster, clusterFinalizer, clusters } from '#api/federation';
import { type DeepReadonly, type ObjectKey } from '#machinery';
import { FakeCluster } from '#testing';
import { type Members, type MemberView } from '../members/members.service';

/** A control plane and its member clusters, all in memory. */
export class FakeFederation implements Members {
  readonly control = new FakeCluster();
  private readonly clusters = new Map<string, FakeCluster>();
  private readonly followers = new Map<string, (key: ObjectKey) => void>();
  /** Members that do not respond. */
  readonly lost = new Set<string>();

  /** Adds a member that is ready. */
  async join(name: string, spec: Partial<Cluster['spec']> = {}): Promise<FakeCluster> {
    const member = new FakeCluster({ clock: this.control.clock });
    this.clusters.set(name, member);
    const metadata = { name, finalizers: [clusterFinalizer] };
    await this.control.client.create(clusters, { metadata, spec: { syncMode: 'Push', ...spec } });
    this.setReady(name, true);
    return member;
  }

  setReady(name: string, isReady: boolean): void {
    const condition = { type: 'Ready', reason: 'Test', message: '', lastTransitionTime: '2026-01-01T00:00:00Z' };
    this.control.edit(clusters, name, (cluster) => {
      cluster.status = { conditions: [{ ...condition, status: isReady ? 'True' : 'False' }] };
    });
  }

  /** What the watch of a resource on a member reports. */
  report(name: string, { plural }: ResourceDefinition, key: ObjectKey): void {
    this.followers.get(`${name} ${plural}`)?.(key);
  }

  /** The watches of members, as `name plural`. */
  get watched(): string[] {
    return [...this.followers.keys()];
  }

  connect({ metadata }: DeepReadonly<Cluster>): Promise<MemberView> {
    const name = metadata?.name ?? '';
    const member = this.clusters.get(name);
    if (member === undefined || this.lost.has(name)) return Promise.reject(new Error(`${name} does not respond`));
    return Promise.resolve({
      client: member.client,
      connection: { get: () => Promise.resolve({ status: 200, headers: {}, text: 'ok' }) },
      follow: ({ plural }, onChange) => void this.followers.set(`${name} ${plural}`, onChange),
      unfollow: ({ plural }) => void this.followers.delete(`${name} ${plural}`),
    });
  }

  reconnect(cluster: DeepReadonly<Cluster>): Promise<MemberView> {
    return this.connect(cluster);
  }

  disconnect(): void {
    return undefined;
  }
}
