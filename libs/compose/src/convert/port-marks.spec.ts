import { type Service } from '#api';
import { anyCluster, convert, localCluster, web } from '../project.fixture';
import { type Target } from './context';
import { manifestsOf, type Plan } from './convert-project';
import { findUnmarkedPorts, listOpenPorts } from './port-openings';

const remote: Target = { namespace: 'shop', isManaged: true };
const team: Target = { ...remote, isTeam: true, forbidsHost: true };
const openPortsOf = (plan: Plan): string[] =>
  manifestsOf(plan)
    .flatMap(listOpenPorts)
    .map(({ port }) => port)
    .sort();
const findBalancer = ({ objects }: Plan): Service | undefined =>
  objects.find(({ metadata }) => metadata.name === 'web-published');

describe.each([
  ['an ordinary namespace', remote],
  ['a team', team],
  ['a server itself', { ...localCluster, isServer: true }],
  ['another cluster', anyCluster],
])('ports in %s', (_, target) => {
  it.each([
    ['ports: ["5432:5432", "53:53/udp", "8000-8001:8000-8001", "80", "10.0.0.5:81:81", "[::]:82:82"]'],
    ['ports: ["5432:5432"]', 'scale: 2'],
    ['ports: [{ target: 80, published: 80, mode: host }]', 'deploy: { mode: global }'],
    ['ports: ["5432:5432"]', 'x-nestor: { public: false }'],
    ['ports: ["127.0.0.1:5432:5432"]', 'x-nestor: { public: true }'],
  ])('are closed without a note: %s %s', (...lines) => {
    const plan = convert(web(...lines), target);
    expect(openPortsOf(plan)).toEqual([]);
    expect(plan.warnings).toEqual([]);
  });

  it.each([
    ['["25:2525", "53:53/udp", "80"]', 'true', ['25/tcp', '53/udp', 'node-port:80/tcp']],
    ['["25:2525", "5432:5432"]', '[25]', ['25/tcp']],
    ['[{ target: 25, published: 25, x-nestor: { public: true } }, "5432:5432"]', 'false', ['25/tcp']],
    ['[{ target: 25, published: 25, x-nestor: { public: false } }, "587:587"]', 'true', ['587/tcp']],
  ])('are open as marked: %s with public: %s', (ports, marks, open) => {
    const plan = convert(web(`ports: ${ports}`, `x-nestor: { public: ${marks} }`), target);
    expect(openPortsOf(plan)).toEqual(open);
    expect(findUnmarkedPorts(manifestsOf(plan))).toEqual([]);
  });

  it("show replicas their clients' addresses", () => {
    const plan = convert(web('ports: ["25:25", "80"]', 'scale: 2', 'x-nestor: { public: true }'), target);
    const services: Service[] = plan.objects.filter((one) => listOpenPorts(one).length > 0);
    expect(services.map(({ spec }) => [spec?.type, spec?.externalTrafficPolicy])).toEqual([
      ['LoadBalancer', 'Local'],
      ['NodePort', 'Local'],
    ]);
  });
});

it('publishes all ports on the cluster of nestor up, whatever the marks say', () => {
  expect(openPortsOf(convert(web('ports: ["5432:5432"]', 'x-nestor: { public: false }')))).toEqual(['5432/tcp']);
});

it("lists a container's port once, although closed ports repeat it", () => {
  const { services } = convert(web('ports: ["81:80", "82:80", "80"]', 'x-nestor: { public: [82] }'), remote);
  expect(services[0]?.container.ports).toEqual([{ containerPort: 80, protocol: 'TCP', hostPort: 82 }]);
});

it('gives a load balancer on servers no node ports', () => {
  const plan = convert(web('ports: ["25:25"]', 'scale: 2', 'x-nestor: { public: true }'), remote);
  expect(findBalancer(plan)?.spec?.allocateLoadBalancerNodePorts).toBe(false);
});

it('does not extend public: true to the ports that the override file adds', () => {
  const base = web('ports: ["25:25"]', 'x-nestor: { public: true }');
  const open = (override: string) =>
    openPortsOf(convert({ 'compose.yaml': base, 'compose.override.yaml': web(...override.split(';')) }, remote));
  expect(open('ports: ["9229:9229"]')).toEqual(['25/tcp']);
  expect(open('ports: ["587:587"];x-nestor: { public: true }')).toEqual(['25/tcp', '587/tcp']);
});

it("publishes a domain's port only if the file names that port", () => {
  const open = (marks: string) =>
    openPortsOf(
      convert(web('ports: ["8080:80", "25:25"]', `x-nestor: { domain: a.example, port: 80, public: ${marks} }`), team),
    );
  expect(open('true')).toEqual(['25/tcp']);
  expect(open('[8080]')).toEqual(['8080/tcp']);
});

it("runs a service on the host's network only with a mark", () => {
  const plan = convert(web('network_mode: host', 'x-nestor: { public: true }'), remote);
  expect(manifestsOf(plan).flatMap(listOpenPorts)).toMatchObject([{ port: 'host-network', isMarked: true }]);
});

it.each([
  [remote, 'network_mode: host', 'accept that with x-nestor: { public: true }'],
  [anyCluster, 'network_mode: host;x-nestor: { public: [80] }', 'accept that with x-nestor: { public: true }'],
  [
    remote,
    'ports: ["25:2525"];x-nestor: { public: [2525] }',
    'not publish 2525 to other machines; the published ports are 25',
  ],
  [
    remote,
    'ports: [{ target: 25, published: 25, host_ip: 127.0.0.1, x-nestor: { public: true } }]',
    'cannot be public',
  ],
  [team, 'ports: ["10.0.0.5:25:25"];x-nestor: { public: true }', 'a Service cannot listen only on 10.0.0.5'],
  [remote, 'network_mode: none;ports: ["25:25"];x-nestor: { public: true }', 'no network of the service leads outside'],
])('refuses what cannot take effect, or opens more than the file marks: %#', (target, lines, message) => {
  expect(() => convert(web(...lines.split(';')), target)).toThrow(message);
});

describe('a port that an earlier version has opened', () => {
  const withOpen = (target: Target, port: string, isForwardedByNodes = false): Target => {
    const unmarkedPorts = [{ service: 'web', port, isMarked: false, isForwardedByNodes }];
    return { ...target, unmarkedPorts };
  };

  it.each([remote, team])('stays open and unmarked, and opens no other port', (target) => {
    const plan = convert(web('ports: ["25:25", "25:25/udp", "587:587"]'), withOpen(target, '25/tcp'));
    expect(openPortsOf(plan)).toEqual(['25/tcp']);
    expect(findUnmarkedPorts(manifestsOf(plan))).toMatchObject([{ service: 'web', port: '25/tcp' }]);
  });

  it('keeps the forwarder that an up on a server has given its replicas', () => {
    const file = web('ports: ["25:25", "127.0.0.1:81:81"]', 'scale: 2');
    const plan = convert(file, withOpen({ ...localCluster, isServer: true }, '25/tcp'));
    expect(findBalancer(plan)?.spec).toEqual({
      type: 'ClusterIP',
      selector: expect.anything() as unknown,
      ports: [expect.objectContaining({ port: 25 }), expect.objectContaining({ port: 81 })],
    });
    expect(openPortsOf(plan)).toEqual(['25/tcp']);
  });

  it('does not get more addresses', () => {
    expect(openPortsOf(convert(web('ports: ["25:25"]'), withOpen(remote, '10.0.0.5:25/tcp')))).toEqual([]);
  });

  it('closes with public: false', () => {
    const file = web('ports: ["25:25"]', 'x-nestor: { public: false }');
    expect(openPortsOf(convert(file, withOpen(remote, '25/tcp')))).toEqual([]);
  });

  it("may be any port of the host's network", () => {
    expect(openPortsOf(convert(web('network_mode: host'), withOpen(remote, 'host-network')))).toEqual(['host-network']);
  });

  it("shows the client's address, unless that would close it on some servers", () => {
    const policies = [false, true].map(
      (isForwarded) =>
        findBalancer(convert(web('ports: ["25:25"]'), withOpen(team, '25/tcp', isForwarded)))?.spec
          ?.externalTrafficPolicy,
    );
    expect(policies).toEqual(['Local', undefined]);
  });
});
