import { type EndpointSlice, resources, type Service } from '#api';
import { FakeCluster, node, type NodeBuilder, type ReconcilerRun, service, startReconciler } from '#testing';
import { LoadBalancerReconciler } from './load-balancer.reconciler';

let run: ReconcilerRun | undefined;
afterEach(() => run?.stop());

const balanced = (name: string, spec: Partial<NonNullable<Service['spec']>> = {}): Service => {
  const built = service(name).build();
  return { ...built, spec: { ...built.spec, type: 'LoadBalancer', ports: [{ port: 80, protocol: 'TCP' }], ...spec } };
};
const ready = (name: string, address: string): NodeBuilder => node(name).ready().address(address);

async function start(...objects: Parameters<FakeCluster['add']>) {
  const cluster = new FakeCluster().add(...objects);
  run = startReconciler(cluster, LoadBalancerReconciler);
  await run.settled();
  const addresses = (name: string): (string | undefined)[] =>
    (cluster.get(resources.services, `default/${name}`)?.status?.loadBalancer?.ingress ?? []).map(({ ip }) => ip);
  return { cluster, addresses };
}

test('a Service of type LoadBalancer has the addresses of the ready nodes', async () => {
  const excluded = ready('n3', '192.0.2.3').labels({ 'node.kubernetes.io/exclude-from-external-load-balancers': '' });
  const { cluster, addresses } = await start(
    ...[ready('n1', '192.0.2.1'), ready('n2', '192.0.2.2'), excluded, node('n4').address('192.0.2.4')],
    balanced('web'),
    service('internal'),
    balanced('other', { loadBalancerClass: 'example.com/lb', ports: [{ port: 81 }] }),
  );
  expect(cluster.get(resources.services, 'default/web')?.status?.loadBalancer).toEqual({
    ingress: [
      { ip: '192.0.2.1', ipMode: 'VIP' },
      { ip: '192.0.2.2', ipMode: 'VIP' },
    ],
  });
  expect([addresses('internal'), addresses('other')]).toEqual([[], []]);
  expect(cluster.events).toEqual(['Normal EnsuredLoadBalancer Service/web: Ensured load balancer']);

  cluster.add(ready('n5', '192.0.2.5').address('198.51.100.5', 'ExternalIP'));
  await run!.settled();
  expect(addresses('web')).toEqual(['198.51.100.5']);

  cluster.edit(resources.services, 'default/web', (one) => (one.spec!.type = 'ClusterIP'));
  await run!.settled();
  expect(addresses('web')).toEqual([]);
});

test('a Service has addresses of its own IP families', async () => {
  const dual = balanced('web', { ipFamilies: ['IPv6', 'IPv4'] });
  const { addresses } = await start(ready('n1', '192.0.2.1').address('2001:db8::1'), dual);
  expect(addresses('web')).toEqual(['2001:db8::1', '192.0.2.1']);
});

test('externalTrafficPolicy Local leaves out nodes without ready endpoints', async () => {
  const slice = (nodeName: string): EndpointSlice => ({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace: 'default', name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.0.0.1'], nodeName, conditions: { ready: true } }],
  });
  const { cluster, addresses } = await start(
    ready('n1', '192.0.2.1'),
    ready('n2', '192.0.2.2'),
    balanced('web', { externalTrafficPolicy: 'Local' }),
    slice('n1'),
  );
  expect(addresses('web')).toEqual(['192.0.2.1']);
  cluster.add(slice('n2'));
  await run!.settled();
  expect(addresses('web')).toEqual(['192.0.2.2']);
  cluster.remove(resources.endpointSlices, 'default/web-1');
  await run!.settled();
  expect(addresses('web')).toEqual([]);
  expect(cluster.events.at(-1)).toBe(
    'Warning UnAvailableLoadBalancer Service/web: There are no available nodes for LoadBalancer',
  );
});

test('a port belongs to the oldest Service that wants it', async () => {
  const { cluster, addresses } = await start(ready('n1', '192.0.2.1'), balanced('a'), balanced('b'));
  expect([addresses('a'), addresses('b')]).toEqual([['192.0.2.1'], []]);
  expect(cluster.events).toContain(
    'Warning SyncLoadBalancerFailed Service/b: Error syncing load balancer: port 80/TCP is used by the load balancer of default/a',
  );
  cluster.remove(resources.services, 'default/a');
  await run!.settled();
  expect(addresses('b')).toEqual(['192.0.2.1']);
});

test('an older Service that is edited does not take a port that another one serves', async () => {
  const { cluster, addresses } = await start(
    ready('n1', '192.0.2.1'),
    balanced('a', { ports: [{ port: 81 }] }),
    balanced('b'),
  );
  cluster.add({ ...cluster.get(resources.services, 'default/a'), spec: balanced('a').spec } as Service);
  await run!.settled();
  expect([addresses('a'), addresses('b')]).toEqual([[], ['192.0.2.1']]);
  run!.stop();
  run = startReconciler(cluster, LoadBalancerReconciler);
  await run.settled();
  expect([addresses('a'), addresses('b')]).toEqual([[], ['192.0.2.1']]);
});

test('the port of the API server stays its own', async () => {
  const apiServers: EndpointSlice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace: 'default', name: 'kubernetes', labels: { 'kubernetes.io/service-name': 'kubernetes' } },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['192.0.2.1'] }],
    ports: [{ name: 'https', port: 6443 }],
  };
  const { addresses } = await start(ready('n1', '192.0.2.1'), balanced('a', { ports: [{ port: 6443 }] }), apiServers);
  expect(addresses('a')).toEqual([]);
});

test('a Service cannot take a port from an ingress on a node', async () => {
  const ingress = (address: string, port: number): EndpointSlice => ({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      namespace: 'kube-system',
      name: `on-${port}`,
      labels: { 'kubernetes.io/service-name': 'nestor-ingress' },
    },
    addressType: 'IPv4',
    endpoints: [{ addresses: [address] }],
    ports: [{ port, protocol: 'TCP' }],
  });
  const elsewhere = ingress('198.51.100.1', 81);
  const { cluster, addresses } = await start(
    ready('n1', '192.0.2.1'),
    balanced('web'),
    balanced('other', { ports: [{ port: 81 }] }),
    elsewhere,
  );
  cluster.add(ingress('192.0.2.1', 80));
  await run!.settled();
  expect([addresses('web'), addresses('other')]).toEqual([[], ['192.0.2.1']]);
  expect(cluster.events.at(-1)).toContain('port 80/TCP is used by the ingress (EndpointSlice kube-system/on-80)');
});
