import { convert, localCluster, web } from '../project.fixture';
import { type Target } from './context';
import { type Plan } from './convert-project';

const remote: Target = { namespace: 'shop', isManaged: true };
const server: Target = { ...localCluster, isServer: true };
const podOf = ({ services }: Plan, index = 0) => services[index]?.workload.spec?.template.spec;
const claimsOf = ({ objects }: Plan) => objects.filter(({ kind }) => kind === 'PersistentVolumeClaim');
const data = web('volumes: [./data:/data]');
const bound = `${web('volumes: [data:/data]')}volumes: { data: { driver_opts: { type: none, o: bind, device: ./data } } }`;

describe.each([
  ['a remote cluster', remote],
  ['a server', server],
])('up on %s', (_, target) => {
  it.each([data, web('volumes: [../data:/data]'), bound])('gives a directory without files a claim: %j', (file) => {
    const plan = convert({ 'compose.yaml': file, 'data/.gitkeep': '' }, target);
    expect(podOf(plan)?.volumes).toMatchObject([
      { persistentVolumeClaim: { claimName: claimsOf(plan)[0]?.metadata.name } },
    ]);
  });

  it.each([data, web('volumes: [.:/app]'), bound])('refuses a writable directory with files: %j', (file) => {
    expect(() => convert({ 'compose.yaml': file, 'data/rows': '1' }, target)).toThrow('would not have the files of');
  });

  it('starts the new version of a site first if its only mount is a copied file', () => {
    const file =
      'services: { web: { image: web, volumes: [./site.conf:/etc/site.conf], x-nestor: { domain: a.example, port: 80 } } }';
    const { services } = convert({ 'compose.yaml': file, 'site.conf': 'listen 80;' }, target);
    expect(services[0]?.workload.spec).toMatchObject({ strategy: { type: 'RollingUpdate' } });
  });

  it('keeps the claim when the directory gets files on this machine', () => {
    const first = convert(data, target);
    const claims = new Map(claimsOf(first).map(({ metadata: { name } }) => [name, `shop_${name}`]));
    expect(podOf(convert({ 'compose.yaml': data, 'data/rows': '1' }, { ...target, claims }))).toEqual(podOf(first));
  });

  it('shares the claim with readers of a subdirectory and through volumes_from', () => {
    const plan = convert(
      `${data}  x: { image: x, volumes: ['./data/img:/img:ro'] }\n  z: { image: z, volumes_from: [web] }`,
      target,
    );
    expect(claimsOf(plan)).toHaveLength(1);
    expect(podOf(plan, 1)?.containers[0]?.volumeMounts).toMatchObject([{ subPath: 'img', readOnly: true }]);
    expect(podOf(plan, 2)?.volumes).toEqual(podOf(plan)?.volumes);
  });

  it.each(['/srv/data:/data', '{ type: bind, source: ., target: /data, x-nestor: { on_node: true } }'])(
    'mounts a path of the node for %s',
    (mount) => {
      expect(podOf(convert(web(`volumes: [${mount}]`), target))?.volumes?.[0]).toHaveProperty('hostPath');
    },
  );

  it('uses nothing of the host in a team, and publishes no loopback port', () => {
    const file = web(
      'ports: ["5432:5432", "127.0.0.1:81:81"]',
      'volumes: [/etc/localtime:/etc/localtime:ro, /cache]',
      'x-nestor: { public: true }',
    );
    const plan = convert(file, { ...target, isTeam: true, forbidsHost: true, storageQuota: 50 * 1024 ** 3 });
    expect(JSON.stringify(plan)).not.toMatch(/"host(Port|Path)"/);
    expect(plan.objects.find(({ metadata }) => metadata.name === 'web-published')).toMatchObject({
      spec: { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ port: 5432 }] },
    });
    expect(claimsOf(plan)).toMatchObject([{ spec: { resources: { requests: { storage: '5Gi' } } } }]);
  });
});
