import { resources, type Service } from '#api';
import { settingsWith } from '#process';
import { FakeCluster, node, type ReconcilerRun, service, startReconciler } from '#testing';
import { component } from '../../component';
import { AddressPool } from './address-pool';
import { LoadBalancerReconciler } from './load-balancer.reconciler';

let run: ReconcilerRun | undefined;
afterEach(() => run?.stop());

const balanced = (name: string, spec: Partial<NonNullable<Service['spec']>> = {}): Service => {
  const built = service(name).build();
  return { ...built, spec: { ...built.spec, type: 'LoadBalancer', ports: [{ port: 80, protocol: 'TCP' }], ...spec } };
};

async function start(pool: string[], ...objects: Parameters<FakeCluster['add']>) {
  const cluster = new FakeCluster().add(node('n1').ready(), node('n2').ready(), ...objects);
  const config = { clientAs: () => cluster.client, addressPool: AddressPool.parse(pool) };
  run = startReconciler(cluster, LoadBalancerReconciler, { config });
  await run.settled();
  const state = (name: string): (string | undefined)[] => {
    const found = cluster.get(resources.services, `default/${name}`);
    return [found?.status?.loadBalancer?.ingress?.[0]?.ip, found?.status?.conditions?.[0]?.message];
  };
  return { cluster, state };
}

test('each Service has an address of its own, as long as there are any', async () => {
  const { cluster, state } = await start(['192.0.2.8/31'], balanced('a'), balanced('b'), balanced('c'));
  expect(['a', 'b', 'c'].map((name) => state(name)[0])).toEqual(['192.0.2.8', '192.0.2.9', undefined]);
  expect(cluster.events).toContain(
    'Warning SyncLoadBalancerFailed Service/c: Error syncing load balancer: the address pool has no free address',
  );
  cluster.remove(resources.services, 'default/a');
  await run!.settled();
  expect(['b', 'c'].map((name) => state(name)[0])).toEqual(['192.0.2.9', '192.0.2.8']);
});

test('a Service gets the address in loadBalancerIP', async () => {
  const wanted = (name: string, loadBalancerIP: string): Service => balanced(name, { loadBalancerIP });
  const { state } = await start(
    ['192.0.2.1-192.0.2.9'],
    ...[balanced('a'), wanted('b', '192.0.2.1'), wanted('c', '192.0.2.1'), wanted('d', '192.0.2.99')],
  );
  expect(['a', 'b', 'c', 'd'].map((name) => state(name)[0])).toEqual(['192.0.2.2', '192.0.2.1', undefined, undefined]);
});

test('a Service gets an address of each of its IP families that the pool has', async () => {
  const families = (...ipFamilies: string[]) => ({ ipFamilies });
  const { cluster } = await start(
    ['192.0.2.8-192.0.2.9', 'fd00::8/127'],
    ...[
      balanced('a', families('IPv6', 'IPv4')),
      balanced('b', families('IPv6')),
      balanced('c', families('IPv4', 'IPv6')),
    ],
    balanced('d', { ...families('IPv6'), loadBalancerIP: '192.0.2.9' }),
  );
  const addresses = ['a', 'b', 'c', 'd'].map((name) => {
    const { status } = cluster.get(resources.services, `default/${name}`) ?? {};
    return (status as Service['status'])?.loadBalancer?.ingress?.map(({ ip }) => ip);
  });
  expect(addresses).toEqual([['fd00::8', '192.0.2.8'], ['fd00::9'], ['192.0.2.9'], undefined]);
});

test('a Service without the address that it wants takes no other one', async () => {
  const { state } = await start(
    ['192.0.2.8', 'fd00::8'],
    balanced('a', { ipFamilies: ['IPv4', 'IPv6'], loadBalancerIP: '192.0.2.99' }),
    balanced('b', { ipFamilies: ['IPv6'] }),
  );
  expect(['a', 'b'].map((name) => state(name)[0])).toEqual([undefined, 'fd00::8']);
});

test('another node announces the address when the first one is lost, and keeps it', async () => {
  const { cluster, state } = await start(['192.0.2.8'], balanced('a'));
  const [, first = ''] = state('a');
  const other = first === 'n1' ? 'n2' : 'n1';
  const setReady = (name: string, status: string): void => {
    cluster.edit(resources.nodes, name, (one) => (one.status!.conditions = [{ type: 'Ready', status }]));
  };
  setReady(first, 'Unknown');
  await run!.settled();
  expect(state('a')).toEqual(['192.0.2.8', other]);
  setReady(first, 'True');
  await run!.settled();
  expect(state('a')).toEqual(['192.0.2.8', other]);
});

test.each([
  '192.0.2.9-192.0.2.1',
  '192.0.2.1-192.0.2.300',
  '192.0.2.0/33',
  'a',
  '1.1.1.1-1.1.1.2-1.1.1.3',
  '1.1.1.1-fd00::1',
])('rejects the range %s', (text) => {
  expect(() => AddressPool.parse([text])).toThrow(`${text} is not a range like`);
});

test('a pool is refused if other controllers assign the addresses', async () => {
  const settings = { LOAD_BALANCER_POOL: ['192.0.2.200'], LOAD_BALANCER_ADDRESSES: 'none' };
  const created = component.create(settingsWith(component.settings, settings), undefined as never, undefined as never);
  await expect(created).rejects.toThrow('LOAD_BALANCER_POOL has no effect with LOAD_BALANCER_ADDRESSES=none');
});
