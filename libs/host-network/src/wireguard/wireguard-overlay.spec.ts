import { type Node, resources } from '#api';
import { findCondition } from '#machinery';
import { wireGuard } from '#network';
import { FakeCluster } from '#testing';
import { WireGuardOverlay } from './wireguard-overlay';

it('holds pods back and reports the cause until the device works, then checks once a minute without writes', async () => {
  const node: Node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a' } };
  const cluster = new FakeCluster().add(node);
  const apply = jest.fn().mockRejectedValue(new Error('no device'));
  const options = { cluster: 't', clusterCidr: '10.244.0.0/16', nodeName: 'a', localIp: '192.0.2.1' };
  const overlay = new WireGuardOverlay(options, apply, cluster.dependencies());
  const readCondition = () => findCondition(cluster.get(resources.nodes, 'a')?.status, wireGuard.condition);

  await Promise.all([
    expect(overlay.beforeSandbox()).rejects.toThrow('not set up: no device'),
    cluster.clock.advance(11_000),
  ]);
  expect(readCondition()).toMatchObject({ status: 'False', message: 'no device' });

  apply.mockResolvedValue({ publicKey: 'key', handshakes: new Map(), hasBridge: true });
  await cluster.clock.advance(30_000);
  await overlay.beforeSandbox();
  expect(readCondition()?.status).toBe('True');

  apply.mockClear();
  cluster.takeWrites();
  await cluster.clock.advance(180_000);
  expect([apply.mock.calls.length, cluster.takeWrites()]).toEqual([3, []]);
  await overlay.stop();
});
