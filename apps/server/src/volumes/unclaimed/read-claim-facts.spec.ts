import { type KubernetesObject } from '#machinery';
import { FakeCluster } from '#testing';
import { readClaimFacts } from './read-claim-facts';

it.each(['Pending', 'Lost', 'Bound'])(
  'gives no volume to a claim in the phase %s that only names it',
  async (phase) => {
    const objectOf = (kind: string, rest: object): KubernetesObject => ({ apiVersion: 'v1', kind, ...rest });
    const claimRef = { namespace: 'shop', name: 'data', uid: 'shop' };
    const spec = { volumeName: 'disk' };
    const cluster = new FakeCluster().add(
      objectOf('PersistentVolume', { metadata: { name: 'disk' }, spec: { claimRef } }),
      objectOf('PersistentVolumeClaim', { metadata: { namespace: 'blog', name: 'data' }, spec, status: { phase } }),
      objectOf('PersistentVolumeClaim', { metadata: claimRef, spec, status: { phase: 'Bound' } }),
    );
    const { claims } = await readClaimFacts(cluster.client);
    expect(claims.filter(({ volume }) => volume !== undefined)).toMatchObject([{ name: 'shop/data', volume: 'disk' }]);
  },
);
