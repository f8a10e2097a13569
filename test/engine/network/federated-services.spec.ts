import { type EndpointSlice, resources, type Service } from '#api';
import { createHostNetwork, createServiceProxy, type ServiceProxy } from '#host-network';
import { systemClock } from '#machinery';
import { Registry, silentLogger } from '#telemetry';
import { type FakeCluster, type ReconcilerRun, startReconciler } from '#testing';
import { resourceBindings, serviceImports } from '../../../apps/federation/src/api/resources';
import { MembersService } from '../../../apps/federation/src/members/members.service';
import { ServiceImportReconciler } from '../../../apps/federation/src/services/service-import.reconciler';
import { FakeFederation } from '../../../apps/federation/src/testing/fake-federation';
import { eventually } from '../../tools/eventually';
import { HostsLab, type LabHost, nodeOf } from './hosts-lab';
import { canMakeNamespaces } from './namespace-lab';

const suite = canMakeNamespaces() ? describe : describe.skip;
const importedIp = '10.96.0.70';

/** The hosts of the lab have no overlay, so that each is a cluster whose pods are unknown to the other. */
suite('two clusters without routes between their pods', () => {
  let lab: HostsLab;
  let federation: FakeFederation;
  let run: ReconcilerRun;
  const proxies: ServiceProxy[] = [];

  const join = async (name: string, host: LabHost): Promise<FakeCluster> => {
    const cluster = await federation.join(name);
    cluster.add(nodeOf(host));
    const { clusterCidr } = HostsLab;
    const options = { cluster: name, clusterCidr, serviceCidr: '10.96.0.0/16' };
    const access = { run: lab.run(host.name), files: lab.filesOf(host.name), logger: silentLogger() };
    proxies.push(
      await createServiceProxy(
        { ...options, gateway: '10.250.0.1', nodeNames: [host.name], forwarderAddresses: [] },
        {
          informers: cluster.informers,
          network: createHostNetwork({ ...options, ...access }),
          clock: systemClock,
          random: Math.random,
          logger: silentLogger(),
          metrics: new Registry(),
        },
      ),
    );
    return cluster;
  };

  beforeAll(async () => {
    lab = await HostsLab.create(2);
    federation = new FakeFederation();
  });
  afterAll(async () => {
    run?.stop();
    for (const proxy of proxies) await proxy.stop();
    await lab?.destroy();
  });

  it('a pod reaches the exported Service of the other cluster', async () => {
    const [a, b] = [lab.hosts[0]!, lab.hosts[1]!];
    expect(await lab.reaches(b.pod, [`${a.podIp}:8080`])).toEqual([false]);
    const [east, west] = [await join('east', a), await join('west', b)];
    east.add(exported(), endpoint(a));
    const { client } = federation.control;
    for (const { client: api } of [federation.control, west]) {
      const spec = { type: 'ClusterSetIP' as const, ports: [{ name: 'http', port: 80 }] };
      await api.create(serviceImports, { metadata: { namespace: 'default', name: 'web' }, spec });
    }
    for (const [kind, cluster] of [
      ['ServiceExport', 'east'],
      ['ServiceImport', 'west'],
    ] as const) {
      const resource = { apiVersion: 'multicluster.x-k8s.io/v1alpha1', kind, namespace: 'default', name: 'web' };
      await client.create(resourceBindings, {
        metadata: { namespace: 'default', name: kind.toLowerCase() },
        spec: { resource, clusters: [{ name: cluster }] },
      });
    }
    run = startReconciler(federation.control, ServiceImportReconciler, { providers: [[MembersService, federation]] });
    await run.settled();
    // The API server assigns the address.
    west.edit(resources.services, 'default/derived-web', (service) => (service.spec!.clusterIP = importedIp));
    await eventually(async () => expect(await lab.get(b.pod, importedIp)).toBe(`${a.pod} 10.250.0.1`), 60_000);
  });
});

function exported(): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'default', name: 'web' },
    spec: {
      type: 'NodePort',
      clusterIP: '10.96.0.50',
      ports: [{ name: 'http', protocol: 'TCP', port: 80, nodePort: 30_080 }],
    },
  };
}

function endpoint({ name, podIp }: LabHost): EndpointSlice {
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace: 'default', name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    ports: [{ name: 'http', protocol: 'TCP', port: 8080 }],
    endpoints: [{ addresses: [podIp], nodeName: name, conditions: { ready: true } }],
  };
}
