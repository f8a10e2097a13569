import { type Node, resources, type Service } from '#api';
import { type FakeCluster, type ReconcilerRun, startReconciler } from '#testing';
import { resourceBindings, serviceImports } from '../api/resources';
import { type ServiceImport } from '../api/types';
import { MembersService } from '../members/members.service';
import { FakeFederation } from '../testing/fake-federation';
import { ServiceImportReconciler } from './service-import.reconciler';

const web: ServiceImport = {
  metadata: { namespace: 'default', name: 'web' },
  spec: { type: 'ClusterSetIP', ports: [{ name: 'http', port: 80 }] },
};

/** An EndpointSlice of the Service `web`. */
const slice = (name: string, address: string) => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { namespace: 'default', name, labels: { 'kubernetes.io/service-name': 'web' } },
  addressType: 'IPv4',
  ports: [{ name: 'http', port: 8080 }],
  endpoints: [{ addresses: [address], nodeName: 'node-1', conditions: { ready: true } }],
});

describe('imported Services', () => {
  let federation: FakeFederation;
  let east: FakeCluster;
  let west: FakeCluster;
  let run: ReconcilerRun;

  const place = (kind: string, ...names: string[]) =>
    federation.control.client.create(resourceBindings, {
      metadata: { namespace: 'default', name: `web-${kind.toLowerCase()}` },
      spec: {
        resource: { apiVersion: 'multicluster.x-k8s.io/v1alpha1', kind, namespace: 'default', name: 'web' },
        clusters: names.map((name) => ({ name })),
      },
    });
  const addresses = () =>
    west
      .list(resources.endpointSlices)
      .flatMap(({ metadata, endpoints }) => (endpoints ?? []).map((one) => `${metadata?.name} ${one.addresses[0]}`));

  beforeEach(async () => {
    federation = new FakeFederation();
    [east, west] = [await federation.join('east'), await federation.join('west')];
    east.add(slice('web-1', '10.0.0.1'));
    await west.client.create(serviceImports, web);
    await federation.control.client.create(serviceImports, web);
    await place('ServiceExport', 'east');
    await place('ServiceImport', 'west');
    run = startReconciler(federation.control, ServiceImportReconciler, { providers: [[MembersService, federation]] });
    await run.settled();
  });
  afterEach(() => run.stop());

  it('lead to the endpoints of the clusters that export them', async () => {
    const service = west.get(resources.services, 'default/derived-web');
    expect(service?.spec?.ports).toEqual([{ name: 'http', port: 80, protocol: 'TCP' }]);
    // The cluster deletes it with the ServiceImport.
    expect(service?.metadata?.ownerReferences).toMatchObject([{ kind: 'ServiceImport', name: 'web' }]);
    const [imported] = west.list(resources.endpointSlices);
    expect(imported?.metadata?.labels).toMatchObject({ 'kubernetes.io/service-name': 'derived-web' });
    expect(imported?.endpoints).toEqual([{ addresses: ['10.0.0.1'], conditions: { ready: true } }]);
    expect(federation.control.get(serviceImports, 'default/web')?.status?.clusters).toEqual([{ cluster: 'east' }]);
  });

  describe('say in their condition Ready', () => {
    const ready = () =>
      federation.control
        .get(serviceImports, 'default/web')
        ?.status?.conditions?.map(({ type, status, reason, message }) => [type, status, reason, message].join(' '));
    const advice = 'export a Service of type NodePort or LoadBalancer instead.';

    it('that pods of a ClusterIP Service need routes', () => {
      expect(ready()).toEqual([`Ready True Ready Needs routes to the pods of east. Without them, ${advice}`]);
    });

    it('that the pods of both clusters have the same addresses', async () => {
      west.add({
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name: 'n' },
        spec: { podCIDRs: ['10.0.0.0/24'] },
      } as Node);
      run.queue.add('default/web');
      await run.settled();
      expect(ready()).toEqual([
        'Ready False PodNetworksOverlap ' +
          `Pods of west cannot reach pods of east, since both clusters have pods in 10.0.0.0/24: ${advice}`,
      ]);
    });

    it('that no cluster exports the Service', async () => {
      federation.setReady('east', false);
      await run.settled();
      expect(ready()).toEqual(['Ready False Pending No ready cluster has a ServiceExport of this name.']);
    });
  });

  describe('of a cluster whose pods have no route from outside', () => {
    const node: Node = {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: 'node-1' },
      status: { addresses: [{ type: 'InternalIP', address: '192.0.2.11' }] },
    };
    const expose = async (type: string, ...ips: string[]) => {
      const service: Service = {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { namespace: 'default', name: 'web' },
        spec: { type, ports: [{ name: 'http', port: 80, nodePort: 30_080 }] },
        status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } },
      };
      east.add(node, service);
      federation.report('east', resources.services, { namespace: 'default', name: 'web' });
      await run.settled();
    };
    const targets = () =>
      west
        .list(resources.endpointSlices)
        .flatMap(({ endpoints, ports }) => (endpoints ?? []).map(({ addresses: [ip] }) => `${ip}:${ports?.[0]?.port}`));

    it.each([
      ['pods if it is a ClusterIP', 'ClusterIP', [], '10.0.0.1:8080'],
      ['the nodes of its pods', 'NodePort', [], '192.0.2.11:30080'],
      ['its load balancer', 'LoadBalancer', ['192.0.2.200'], '192.0.2.200:80'],
      ['the nodes while the load balancer has no address', 'LoadBalancer', [], '192.0.2.11:30080'],
    ])('reach a Service through %s', async (_, type, ips, target) => {
      await expose(type, ...ips);
      expect(targets()).toEqual([target]);
    });

    it('skip a deleted node whose pods still have endpoints', async () => {
      east.edit(resources.endpointSlices, 'default/web-1', (one) =>
        one.endpoints!.push({ ...one.endpoints![0]!, nodeName: 'deleted' }),
      );
      await expose('NodePort');
      expect(targets()).toEqual(['192.0.2.11:30080']);
    });

    it('have no endpoints while no pod is ready', async () => {
      east.edit(resources.endpointSlices, 'default/web-1', (one) => (one.endpoints![0]!.conditions = { ready: false }));
      await expose('LoadBalancer', '192.0.2.200');
      expect(targets()).toEqual([]);
    });
  });

  it('follow the endpoints, and write nothing without a change', async () => {
    west.takeWrites();
    east.add(slice('web-2', '10.0.0.2'));
    east.remove(resources.endpointSlices, 'default/web-1');
    federation.report('east', resources.endpointSlices, { namespace: 'default', name: 'web-2' });
    await run.settled();
    expect(addresses()).toEqual(['east-web-2 10.0.0.2']);
    const written = (lines: string[]) => lines.filter((line) => line.includes('endpointslices'));
    expect(written(west.takeWrites())).toHaveLength(2);
    federation.report('east', resources.endpointSlices, { namespace: 'default', name: 'web-2' });
    await run.settled();
    expect(written(west.takeWrites())).toEqual([]);
  });

  it('keep the endpoints of a cluster that does not respond until it is not ready', async () => {
    federation.lost.add('east');
    run.queue.add('default/web');
    await run.settled();
    expect(addresses()).toEqual(['east-web-1 10.0.0.1']);
    federation.setReady('east', false);
    await run.settled();
    expect(addresses()).toEqual([]);
  });

  it('end with the ServiceImport', async () => {
    expect(federation.watched).toEqual(['east endpointslices', 'east services']);
    federation.control.remove(serviceImports, 'default/web');
    await run.settled();
    expect(federation.watched).toEqual([]);
  });
});
