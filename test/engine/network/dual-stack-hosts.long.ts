/** @needs root nats dockerd */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Node, type Pod, type Service } from '#api';
import { ipFamily, isInCidr } from '#network';
import { eventually } from '../../tools/eventually';
import { MachinesLab } from './machines-lab';

const NODE_PORT = 30_080;
/** Endpoints are chosen at random. This many requests miss one of three about once in a million times. */
const REQUESTS = 37;
const HOST_PORT = 8090;
const families = ['IPv4', 'IPv6'] as const;
const ranges = {
  CLUSTER_CIDR: `${MachinesLab.clusterCidr},fd00:10:244::/56`,
  SERVICE_CIDR: '10.96.0.0/16,fd00:10:96::/112',
};
const urlOf = (ip: string, port = 80): string => (ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`);
const ipv6Of = (host: string): string => `fd00:192::1${host.slice(-1)}`;

describe('a dual-stack cluster on three machines', () => {
  let lab: MachinesLab;
  /** Both addresses of the pods `on-host1` …, by host. */
  const ips = new Map<string, readonly string[]>();

  const ask = async (host: string, urls: readonly string[], times = 1): Promise<string[]> => {
    const questions = JSON.stringify(urls.map((url) => ({ url: `http://${url}/`, times })));
    return JSON.parse(await lab.kubectl('exec', `on-${host}`, '--', 'node', '/app/app.js', questions)) as string[];
  };
  const namesIn = (responses: readonly string[]): string[] =>
    [...new Set(responses.map((response) => response.split(' ')[0] ?? ''))].sort();
  const all = ['on-host1', 'on-host2', 'on-host3'];
  const clusterIps = async (): Promise<readonly string[]> =>
    (await lab.json<Service>('get', 'service', 'web')).spec?.clusterIPs ?? [];

  /** Every pod reaches every other one at both addresses, and they see each other's. */
  const podsReachEachOther = async (): Promise<void> => {
    for (const from of lab.hosts) {
      for (const to of lab.hosts) {
        if (from === to) continue;
        const seen = await ask(
          from,
          (ips.get(to) ?? []).map((ip) => urlOf(ip, 8080)),
        );
        expect(seen).toEqual((ips.get(from) ?? []).map((ip) => `on-${to} ${ip}`));
      }
    }
  };
  /** Every pod and every machine reaches all endpoints of the Service at both cluster IPs. */
  const servicesWork = async (): Promise<void> => {
    for (const ip of await clusterIps()) {
      for (const host of lab.hosts) {
        expect(namesIn(await ask(host, [urlOf(ip)], REQUESTS))).toEqual(all);
        expect(namesIn(await lab.getMany(host, urlOf(ip), REQUESTS))).toEqual(all);
      }
    }
  };

  beforeAll(async () => {
    lab = await MachinesLab.create('vxlan', ranges);
    try {
      await eventually(async () => {
        const { items } = await lab.json<{ items: Node[] }>('get', 'nodes');
        const ready = items.filter(({ status }) =>
          status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True'),
        );
        expect(ready).toHaveLength(3);
      }, 200_000);
      await eventually(() => lab.kubectl('get', 'serviceaccount', 'default'), 30_000);
      const data = { 'app.js': readFileSync(join(__dirname, 'three-hosts-app.js'), 'utf8') };
      await lab.apply([
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'app' }, data },
        ...lab.hosts.map(podOn),
        {
          apiVersion: 'v1',
          kind: 'Service',
          metadata: { name: 'web' },
          spec: {
            type: 'NodePort',
            selector: { app: 'web' },
            ports: [{ port: 80, targetPort: 8080, nodePort: NODE_PORT }],
            ipFamilyPolicy: 'RequireDualStack',
          },
        },
        {
          apiVersion: 'v1',
          kind: 'Service',
          metadata: { name: 'web6' },
          spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }], ipFamilies: ['IPv6'] },
        },
      ]);
      await lab.kubectl('wait', '--for=condition=Ready', 'pod', '--all', '--timeout=200s');
      for (const { spec, status } of (await lab.json<{ items: Pod[] }>('get', 'pods')).items) {
        ips.set(
          spec?.nodeName ?? '',
          (status?.podIPs ?? []).map(({ ip }) => ip),
        );
      }
    } catch (error) {
      process.stderr.write(`${lab.logs()}\n`);
      throw error;
    }
  });
  afterAll(async () => {
    await lab?.destroy();
    expect(lab?.leftovers()).toEqual([]);
  });

  it('gives pods an address of each of their node’s podCIDRs', async () => {
    for (const { metadata, spec, status } of (await lab.json<{ items: Node[] }>('get', 'nodes')).items) {
      const own = ips.get(metadata?.name ?? '') ?? [];
      expect(own.map(ipFamily)).toEqual(families);
      expect(own.map((ip, i) => isInCidr(ip, spec?.podCIDRs?.[i] ?? ''))).toEqual([true, true]);
      expect(status?.addresses?.filter(({ type }) => type === 'InternalIP')).toHaveLength(1);
    }
  });

  it('connects pods and Services by both families through VXLAN, where machines have only IPv4 addresses', async () => {
    await podsReachEachOther();
    await servicesWork();
    expect(namesIn(await ask('host1', ['web6.default.svc.cluster.local'], REQUESTS))).toEqual(all);
  });

  it('applies network policies to both addresses of pods of other machines', async () => {
    const toHost1 = (ips.get('host1') ?? []).map((ip) => urlOf(ip, 8080));
    const from = [{ podSelector: { matchLabels: { only: 'host2' } } }];
    await lab.apply([
      {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'host1' },
        spec: { podSelector: { matchLabels: { only: 'host1' } }, ingress: [{ from }] },
      },
    ]);
    await eventually(async () => expect(await ask('host3', toHost1)).toEqual(['no response', 'no response']), 60_000);
    await eventually(async () => expect(namesIn(await ask('host2', toHost1))).toEqual(['on-host1']), 60_000);
    await lab.kubectl('delete', 'networkpolicy', 'host1');
    await eventually(podsReachEachOther, 60_000);
  });

  it('connects them through plain routes, where machines have addresses of both families', async () => {
    for (const host of lab.hosts)
      await lab.on(host, 'ip', 'address', 'add', `${ipv6Of(host)}/64`, 'dev', 'eth0', 'nodad');
    await lab.must('outside', 'ip address add fd00:192::20/64 dev eth0 nodad');
    for (const host of lab.hosts) await lab.restartAgent(host, 'host-gw');
    await eventually(async () => {
      for (const host of lab.hosts) {
        expect((await lab.on(host, 'ip', '-6', 'route')).match(/via fd00:192::1\d dev eth0 proto 78/g)).toHaveLength(2);
      }
    }, 60_000);
    await podsReachEachOther();
    await servicesWork();
  });

  it('serves node ports and host ports at both addresses of every machine', async () => {
    for (const host of lab.hosts) {
      for (const ip of [MachinesLab.ipOf(host), ipv6Of(host)]) {
        expect(namesIn(await lab.getMany('outside', urlOf(ip, NODE_PORT), REQUESTS))).toEqual(all);
        for (const from of lab.hosts) expect(namesIn(await ask(from, [urlOf(ip, NODE_PORT)], REQUESTS))).toEqual(all);
        expect(namesIn([await lab.get('outside', urlOf(ip, HOST_PORT))])).toEqual([`on-${host}`]);
      }
    }
  });
});

function podOn(host: string): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `on-${host}`, labels: { app: 'web', only: host } },
    spec: {
      nodeSelector: { 'kubernetes.io/hostname': host },
      terminationGracePeriodSeconds: 1,
      containers: [
        {
          name: 'app',
          image: 'nestor.local/node',
          imagePullPolicy: 'IfNotPresent',
          command: ['node', '/app/app.js'],
          env: [{ name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
          ports: [{ containerPort: 8080, hostPort: HOST_PORT }],
          readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 1 },
          volumeMounts: [{ name: 'app', mountPath: '/app' }],
        },
      ],
      volumes: [{ name: 'app', configMap: { name: 'app' } }],
    },
  };
}
