/** @needs root nats dockerd */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Ingress, type Node, type Pod, type PodSpec, type Service, type ServiceSpec } from '#api';
import { announcerOf, isInCidr, nthAddress, overlayDeviceName } from '#network';
import { eventually } from '../../tools/eventually';
import { AddressWatch } from './address-watch';
import { MachinesLab } from './machines-lab';

interface Question {
  readonly url?: string;
  readonly times?: number;
  readonly post?: number;
  readonly udp?: string;
  readonly size?: number;
}

interface Load {
  readonly responses: number;
  readonly errors: readonly string[];
}

const NODE_PORT = 30_080;
const LOCAL_NODE_PORT = 30_081;
const MOVING_NODE_PORT = 30_082;
/** Pods of the Deployment `moving`. */
const replicas = 4;
const MEGABYTES = 8 << 20;
/** The addresses in the pool for load balancers. The Service that is created first gets the first one. */
const BALANCER_IP = '192.0.2.200';
const MOVING_IP = '192.0.2.201';
const excluded = 'node.kubernetes.io/exclude-from-external-load-balancers';

function podSpec(more: Partial<PodSpec> = {}): PodSpec {
  return {
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: 'app',
        image: 'nestor.local/node',
        imagePullPolicy: 'IfNotPresent',
        command: ['node', '/app/app.js'],
        env: [{ name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
        readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 1 },
        volumeMounts: [{ name: 'app', mountPath: '/app' }],
      },
    ],
    volumes: [{ name: 'app', configMap: { name: 'app' } }],
    ...more,
  };
}

function service(name: string, app: string, nodePort: number, more: Partial<ServiceSpec> = {}): Service {
  const ports = [{ name: 'http', port: 80, targetPort: 8080, nodePort }];
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: { type: 'NodePort', selector: { app }, ports, ...more },
  };
}

/** Forwards requests whose path starts with the name of the Service. */
function ingress(service: string): Ingress {
  const backend = { service: { name: service, port: { number: 80 } } };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: service },
    spec: {
      ingressClassName: 'nestor',
      rules: [{ http: { paths: [{ path: `/${service}`, pathType: 'Prefix', backend }] } }],
    },
  };
}

describe('three machines, each with its own Docker', () => {
  let lab: MachinesLab;
  /** Addresses of the pods `on-host1` …, by host. */
  const ips = new Map<string, string>();
  const addresses = new AddressWatch();
  const device = overlayDeviceName(MachinesLab.cluster);

  beforeAll(async () => {
    lab = await MachinesLab.create('vxlan');
    try {
      for (const host of lab.hosts) lab.startIngress(host);
      await isReady(3);
      const data = { 'app.js': readFileSync(join(__dirname, 'three-hosts-app.js'), 'utf8') };
      await eventually(() => lab.kubectl('get', 'serviceaccount', 'default'), 30_000);
      await addresses.start(lab);
      // The machine that a test disconnects is to have the load balancer's address.
      await lab.kubectl('label', 'node', 'host1', 'host2', `${excluded}=`);
      await lab.apply([
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'app' }, data },
        ...lab.hosts.map((host) => ({
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { name: `on-${host}`, labels: { app: 'fixed', only: host } },
          // The pod is not evicted while its host is disconnected.
          spec: podSpec({
            nodeSelector: { 'kubernetes.io/hostname': host },
            tolerations: [{ operator: 'Exists', effect: 'NoExecute' }],
          }),
        })),
        service('web', 'fixed', NODE_PORT),
        ingress('web'),
        service('local', 'fixed', LOCAL_NODE_PORT, { externalTrafficPolicy: 'Local' }),
        {
          apiVersion: 'v1',
          kind: 'Service',
          metadata: { name: 'balanced' },
          spec: { type: 'LoadBalancer', selector: { app: 'fixed' }, ports: [{ port: 80, targetPort: 8080 }] },
        },
      ]);
      await lab.kubectl('wait', '--for=condition=Ready', 'pod', '--all', '--timeout=90s');
      for (const pod of await pods()) ips.set(pod.spec?.nodeName ?? '', pod.status?.podIP ?? '');
    } catch (error) {
      process.stderr.write(`${lab.logs()}\n`);
      throw error;
    }
  });
  afterAll(async () => {
    await lab?.destroy();
    expect(lab?.leftovers()).toEqual([]);
  });

  const pods = async (...selector: string[]): Promise<readonly Pod[]> =>
    (await lab.json<{ items: Pod[] }>('get', 'pods', ...selector)).items;
  const readyNodes = async (): Promise<string[]> => {
    const { items } = await lab.json<{ items: Node[] }>('get', 'nodes');
    const isNodeReady = ({ status }: Node): boolean =>
      status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true;
    return items.filter(isNodeReady).map(({ metadata }) => metadata?.name ?? '');
  };
  const isReady = (count: number): Promise<void> =>
    eventually(async () => expect(await readyNodes()).toHaveLength(count), 90_000);
  const ask = async (host: string, questions: readonly Question[]): Promise<string[]> =>
    JSON.parse(
      await lab.kubectl('exec', `on-${host}`, '--', 'node', '/app/app.js', JSON.stringify(questions)),
    ) as string[];
  const names = (responses: readonly string[]): Set<string> =>
    new Set(responses.map((response) => response.split(' ')[0] ?? ''));
  const all = new Set(['on-host1', 'on-host2', 'on-host3']);

  const reachesEachOther = async (): Promise<void> => {
    for (const from of lab.hosts) {
      const others = lab.hosts.filter((host) => host !== from);
      const seen = await ask(
        from,
        others.map((host) => ({ url: `http://${ips.get(host)}:8080/` })),
      );
      expect(seen).toEqual(others.map((host) => `on-${host} ${ips.get(from)}`));
    }
  };
  const carriesEverySize = async (): Promise<void> => {
    const [from, to] = ['host1', 'host3'] as const;
    const [got, sent, ...datagrams] = await ask(from, [
      { url: `http://${ips.get(to)}:8080/bytes/${MEGABYTES}` },
      { url: 'http://web/', post: MEGABYTES, times: 1 },
      ...[100, 1400, 1472, 8000].map((size) => ({ udp: ips.get(to) ?? '', size })),
    ]);
    expect([got, sent]).toEqual([String(MEGABYTES), String(MEGABYTES)]);
    expect(datagrams).toEqual([100, 1400, 1472, 8000].map((size) => `${size} ${ips.get(from)}`));
  };

  it('runs a pod on each machine, with an address of the node’s podCIDR', async () => {
    const { items } = await lab.json<{ items: Node[] }>('get', 'nodes');
    for (const { metadata, spec } of items) {
      expect(isInCidr(ips.get(metadata?.name ?? '') ?? '', spec?.podCIDR ?? '')).toBe(true);
    }
    expect(await lab.kubectl('exec', 'on-host2', '--', 'cat', '/sys/class/net/eth0/mtu')).toBe('1450\n');
  });

  it('connects pods of all machines without address translation', () => reachesEachOther());

  it('balances a Service over all pods, from every pod and every machine', async () => {
    for (const host of lab.hosts) {
      const responses = await ask(host, [{ url: 'http://web.default.svc.cluster.local/', times: 30 }]);
      expect(names(responses)).toEqual(all);
      // The bridge's address if the pod reached itself, else the pod's own address.
      for (const response of responses) {
        expect(response.split(' ')[1]).toBe(response.startsWith(`on-${host} `) ? '10.244.0.1' : ips.get(host));
      }
    }
    const { spec } = await lab.json<Service>('get', 'service', 'web');
    for (const host of lab.hosts) expect(names(await lab.getMany(host, spec?.clusterIP ?? '', 45))).toEqual(all);
  });

  it('lets a machine reach pods of other machines, with its own unique address', async () => {
    const { spec } = await lab.json<Node>('get', 'node', 'host1');
    const own = nthAddress(spec?.podCIDR ?? '', 0);
    expect(await lab.get('host1', `${ips.get('host2')}:8080`)).toBe(`on-host2 ${own}`);
    const { spec: web } = await lab.json<Service>('get', 'service', 'web');
    for (const response of await lab.getMany('host1', web?.clusterIP ?? '', 20)) {
      expect(response.split(' ')[1]).toBe(response.startsWith('on-host1 ') ? '10.244.0.1' : own);
    }
  });

  it('serves node ports on every machine', async () => {
    for (const host of lab.hosts) {
      const ip = MachinesLab.ipOf(host);
      expect(names(await lab.getMany('outside', `${ip}:${NODE_PORT}`, 45))).toEqual(all);
      const local = await lab.getMany('outside', `${ip}:${LOCAL_NODE_PORT}`, 5);
      expect(new Set(local)).toEqual(new Set([`on-${host} ${MachinesLab.outsideIp}`]));
    }
  });

  it('serves Ingresses on every machine', async () => {
    for (const host of lab.hosts) {
      await eventually(async () => {
        const responses = await lab.getMany('outside', `${MachinesLab.ipOf(host)}/web`, 20);
        expect(names(responses)).toEqual(all);
      }, 30_000);
    }
  });

  it('serves the address of a load balancer to other machines and to pods', async () => {
    await eventually(async () => expect(names(await lab.getMany('outside', BALANCER_IP, 20))).toEqual(all), 60_000);
    await lab.kubectl('label', 'node', 'host1', 'host2', `${excluded}-`);
    for (const host of lab.hosts) {
      const questions = [{ url: `http://${BALANCER_IP}/`, times: 20 }];
      await eventually(async () => expect(names(await ask(host, questions))).toEqual(all), 60_000);
    }
  });

  it('applies network policies to pods of other machines', async () => {
    const toHost1 = [{ url: `http://${ips.get('host1')}:8080/` }];
    const from = [{ podSelector: { matchLabels: { only: 'host2' } } }];
    await lab.apply([
      {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'host1' },
        spec: { podSelector: { matchLabels: { only: 'host1' } }, ingress: [{ from }] },
      },
    ]);
    await eventually(async () => expect(await ask('host3', toHost1)).toEqual(['no response']), 60_000);
    await eventually(async () => {
      expect(await ask('host2', toHost1)).toEqual([`on-host1 ${ips.get('host2')}`]);
      expect(await lab.get('host1', `${ips.get('host1')}:8080`)).toBe('on-host1 10.244.0.1');
    }, 60_000);
    await lab.kubectl('delete', 'networkpolicy', 'host1');
    await eventually(reachesEachOther, 60_000);
  });

  it('masquerades traffic that leaves the cluster', async () => {
    const [seen] = await ask('host2', [{ url: `http://${MachinesLab.outsideIp}:8080/` }]);
    expect(seen).toBe(`outside ${MachinesLab.ipOf('host2')}`);
  });

  it('transfers packets larger than the MTU', () => carriesEverySize());

  it('loses no request while pods on all machines are replaced', async () => {
    const labels = { app: 'moving' };
    const tolerations = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'].map((key) => ({
      ...{ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 2 },
    }));
    // So that each machine has one of the new pods.
    const spread = {
      ...{ maxSkew: 1, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'ScheduleAnyway' },
      ...{ labelSelector: { matchLabels: labels }, matchLabelKeys: ['pod-template-hash'] },
    };
    await lab.apply([
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'moving' },
        spec: {
          replicas,
          strategy: { rollingUpdate: { maxSurge: '100%', maxUnavailable: 0 } },
          selector: { matchLabels: labels },
          template: {
            metadata: { labels },
            spec: podSpec({ tolerations, topologySpreadConstraints: [spread], terminationGracePeriodSeconds: 60 }),
          },
        },
      },
      service('moving', 'moving', MOVING_NODE_PORT, { type: 'LoadBalancer' }),
      ingress('moving'),
    ]);
    const isRolledOut = (): Promise<string> => lab.kubectl('rollout', 'status', 'deployment/moving', '--timeout=120s');
    await isRolledOut();
    const { spec } = await lab.json<Service>('get', 'service', 'moving');
    const control = (host: string, path: string): Promise<string[]> =>
      lab.getMany(host, `${ips.get(host)}:8080/${path}`, 1, 90_000);
    // From the pod of each machine, from each machine, and from outside.
    const fromPods = [spec?.clusterIP, MOVING_IP].map((ip) => `http://${ip}`);
    const entrances: (readonly (readonly [from: string, address: string])[])[] = [
      ...lab.hosts.map(
        (host) =>
          [
            ['outside', `${MachinesLab.ipOf(host)}:${MOVING_NODE_PORT}`],
            ['outside', `${MachinesLab.ipOf(host)}/moving`],
            [host, spec?.clusterIP ?? ''],
            [host, MOVING_IP],
          ] as const,
      ),
      [['outside', MOVING_IP]],
    ];
    for (const [from, address] of entrances.flat()) {
      await eventually(async () => expect(await lab.get(from, address)).toMatch(/^moving-/));
    }
    for (const host of lab.hosts) await control(host, `load/${fromPods.join()}`);
    let isReplaced = false;
    const failures = entrances.map(async (some) => {
      const failed: string[] = [];
      while (!isReplaced) {
        for (const [from, address] of some) {
          const responses = await lab.getMany(from, address, 10, 60_000);
          failed.push(
            ...responses.filter((one) => !one.startsWith('moving-')).map((one) => `${from} ${address}: ${one}`),
          );
        }
      }
      return failed;
    });
    await lab.kubectl('rollout', 'restart', 'deployment/moving');
    await isRolledOut().finally(() => (isReplaced = true));
    expect((await Promise.all(failures)).flat()).toEqual([]);
    for (const host of lab.hosts) {
      const { responses, errors } = JSON.parse((await control(host, 'loaded'))[0] ?? '') as Load;
      expect(errors).toEqual([]);
      expect(responses).toBeGreaterThan(fromPods.length);
    }
    await eventually(async () => expect(await pods('-l', 'app=moving')).toHaveLength(replicas), 60_000);
  });

  it('recovers when a machine is disconnected, and when it reconnects', async () => {
    const before = await pods('-l', 'app=moving');
    const lost = before.filter(({ spec }) => spec?.nodeName === 'host3').map(({ metadata }) => metadata?.uid);
    expect(lost.length).toBeGreaterThan(0);

    expect(announcerOf(await lab.json<Service>('get', 'service', 'balanced'))).toBe('host3');
    await lab.setCable('host3', 'down');
    await eventually(async () => expect(await readyNodes()).toEqual(['host1', 'host2']), 60_000);
    await eventually(async () => {
      const ready = (await pods('-l', 'app=moving')).filter(
        ({ spec, metadata, status }) =>
          spec?.nodeName !== 'host3' &&
          metadata?.deletionTimestamp === undefined &&
          status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true,
      );
      expect(ready).toHaveLength(replicas);
    }, 60_000);
    await eventually(async () => {
      const responses = await ask('host1', [{ url: 'http://web/', times: 20 }]);
      expect(names(responses)).toEqual(new Set(['on-host1', 'on-host2']));
    });
    // Another machine has taken over the load balancer's address.
    await eventually(async () => {
      expect(announcerOf(await lab.json<Service>('get', 'service', 'balanced'))).toMatch(/^host[12]$/);
      for (const address of [BALANCER_IP, `${MachinesLab.ipOf('host1')}/web`]) {
        expect(names(await lab.getMany('outside', address, 20))).toEqual(new Set(['on-host1', 'on-host2']));
      }
    }, 60_000);
    // The pods of the disconnected machine keep running and serving.
    expect(await lab.get('host3', `${ips.get('host3')}:8080`)).toBe('on-host3 10.244.0.1');

    await lab.setCable('host3', 'up');
    await isReady(3);
    await eventually(async () => {
      const now = await pods('-l', 'app=moving');
      expect(now.filter(({ metadata }) => lost.includes(metadata?.uid))).toEqual([]);
      expect(now).toHaveLength(replicas);
      const containers = await lab.on('host3', 'docker', 'ps', '--format', '{{.Names}}');
      const here = now.filter(({ spec }) => spec?.nodeName === 'host3').length;
      expect(containers.split('\n').filter((name) => name.startsWith('k8s_app_moving'))).toHaveLength(here);
    }, 60_000);
    // The pod that was not evicted still runs in the same container.
    const [kept] = await pods('-l', 'only=host3');
    expect([kept?.status?.podIP, kept?.status?.containerStatuses?.[0]?.restartCount]).toEqual([ips.get('host3'), 0]);
    await eventually(async () => expect(names(await ask('host1', [{ url: 'http://web/', times: 20 }]))).toEqual(all));
    await reachesEachOther();
  });

  it('changes the overlay backend to host-gw without restarting pods', async () => {
    for (const host of lab.hosts) await lab.restartAgent(host, 'host-gw');
    await eventually(async () => {
      for (const host of lab.hosts) {
        expect(await lab.on(host, 'ip', '-o', 'link')).not.toContain(device);
        expect((await lab.on(host, 'ip', 'route')).match(/via 192\.0\.2\.1\d dev eth0 proto 78/g)).toHaveLength(2);
      }
    }, 60_000);
    await reachesEachOther();
    await carriesEverySize();
    expect(await lab.get('host1', `${ips.get('host2')}:8080`)).toBe(`on-host2 ${MachinesLab.ipOf('host1')}`);
    expect(names(await lab.getMany('outside', `${MachinesLab.ipOf('host2')}:${NODE_PORT}`, 45))).toEqual(all);
  });

  it('has never assigned an address to two pods at the same time', () => {
    expect(addresses.seen).toBeGreaterThan(6);
    expect(addresses.clashes).toEqual([]);
  });
});
