// A key that Nestor cannot honour is refused if ignoring it could do harm.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { convert, localCluster, web } from '../project.fixture';
import { type Target } from './context';

const servers: Target = { namespace: 'shop', isManaged: true, readsImagesLater: true };
const podOf = (file: string, target = localCluster) => convert(file, target).services[0]?.workload.spec?.template;
const withVolume = (volume: string): string => `${web('volumes: [data:/data]')}volumes: { data: ${volume} }`;
const nfs = (options: string): string =>
  withVolume(`{ driver_opts: { type: nfs, o: "addr=192.0.2.3,${options}", device: ":/export" } }`);
const withSecret = (keys: string): string =>
  `${web(`secrets: [{ source: key, ${keys} }]`)}secrets: { key: { external: true } }`;

it.each([
  [withVolume('{ driver: rclone }'), 'volumes.data: the driver rclone is not supported'],
  [
    'services: { a: { image: a, volumes: [d:/d] }, b: { image: b, volumes: [d:/d] } }\nvolumes: { d: { driver_opts: { type: tmpfs } } }',
    'a and b would each get a tmpfs of their own',
  ],
  [web('scale: 2', 'volumes: [/uploads]'), '/uploads would start empty in each replica'],
  [web('deploy: { mode: global }', 'volumes: [/uploads]'), 'x-nestor: { ephemeral: true }'],
  [web('sysctls: { net.ipv4.ip_forward: 0 }'), 'net.ipv4.ip_forward is not supported'],
  [web('devices: [/dev/ttyUSB0]'), 'services.web.devices is not supported'],
  [web('pid: container:other'), 'container:other is not supported'],
  [web('stop_signal: SIGNOPE'), 'SIGNOPE is no signal'],
  [web('build: { additional_contexts: { base: "service:base" } }'), 'service:base is not supported'],
  [`${web()}networks: { default: { driver: macvlan } }`, 'macvlan is not supported'],
  [
    `${web()}networks: { default: { driver_opts: { com.docker.network.bridge.host_binding_ipv4: 127.0.0.1 } } }`,
    'put the address into each port',
  ],
])('refuses %j', (file, message) => {
  for (const target of [localCluster, servers]) expect(() => convert(file, target)).toThrow(message);
});

it.each([
  [nfs('sec=krb5p'), 'the option sec=krb5p is not supported'],
  [withVolume('{ driver_opts: { type: none, o: "bind,noexec", device: /srv } }'), 'the option noexec'],
  [web('security_opt: ["seccomp=strict.json"]'), 'seccomp=strict.json is not supported'],
  [web('security_opt: ["apparmor:strict"]'), 'apparmor:strict is not supported'],
  [web('security_opt: ["label:type:svirt_apache_t"]'), 'label:type:svirt_apache_t is not supported'],
  [withSecret('uid: "1000", mode: 0400'), 'key belongs to root'],
  [web('tmpfs: ["/tmp:noexec"]'), 'the option noexec is not supported'],
  [web('userns_mode: keep-id'), 'services.web.userns_mode is not supported'],
  [web('runtime: runsc'), 'services.web.runtime is not supported'],
  [web('umask: "0027"'), 'services.web.umask is not supported'],
  [`${web('pid: host')}  guest: { image: a, network_mode: "service:web" }`, 'it would also apply to guest'],
])('refuses %j on servers, and has a note on a laptop', (file, message) => {
  expect(() => convert(file, servers)).toThrow(message);
  expect(convert(file).warnings).toContainEqual(expect.stringContaining(message));
});

it('limits processor time and processes', () => {
  expect(podOf(web('cpu_quota: 50000', 'pids_limit: 100'))).toMatchObject({
    metadata: { annotations: { 'pids-limit.nestor.dev/web': '100' } },
    spec: { containers: [{ resources: { limits: { cpu: '500m' } } }] },
  });
});

it('mounts a share read-only if its options say so', () => {
  expect(podOf(nfs('ro'))?.spec?.containers[0]?.volumeMounts).toMatchObject([{ readOnly: true }]);
  const bound = withVolume('{ driver_opts: { type: none, o: "bind,ro", device: /srv } }');
  for (const target of [localCluster, servers])
    expect(podOf(bound, target)?.spec?.containers[0]?.volumeMounts).toMatchObject([{ readOnly: true }]);
});

it('gives each replica an empty directory for an ephemeral volume', () => {
  const file = web('scale: 2', 'volumes: [{ type: volume, target: /cache, x-nestor: { ephemeral: true } }]');
  expect(podOf(file)?.spec?.volumes).toEqual([{ name: 'cache', emptyDir: {} }]);
});

it('refuses data in a path of the node only if the pod may move, and the mount is not marked', () => {
  const several = { ...servers, hasSeveralNodes: true };
  const file = web('volumes: [/srv/data:/data]');
  expect(() => convert(file, several)).toThrow('its data would be missing when the pod moves');
  expect(convert(file, servers).warnings).toHaveLength(1);
  const marked = web('volumes: [{ type: bind, source: /srv/data, target: /data, x-nestor: { on_node: true } }]');
  expect(convert(marked, several).warnings).toEqual([]);
});

it('refuses on servers a log driver that sends logs elsewhere', () => {
  expect(() => convert(web('logging: { driver: fluentd }'), servers)).toThrow('no log would reach fluentd');
  expect(convert(web('logging: { driver: fluentd }')).warnings).toHaveLength(1);
});

it.each(['user: node', 'stop_signal: SIGINT', 'post_start: [{ command: a, user: root }]'])(
  'refuses %j where kubelets would ignore it',
  (line) => {
    expect(convert(web(line), servers).warnings).toEqual([]);
    expect(() => convert(web(line), { ...servers, hasKubelets: true })).toThrow('only Nestor');
  },
);

it('has no note for an ordinary project', () => {
  const orders = readFileSync(join(__dirname, '../../../../examples/orders/compose.yaml'), 'utf8');
  const typical = web(
    'restart: on-failure',
    'user: node',
    'container_name: shop_web',
    'expose: [80]',
    'logging: { driver: json-file, options: { max-size: 10m } }',
    'security_opt: ["no-new-privileges:true", "label:disable"]',
    'tmpfs: ["/tmp:rw,mode=1777"]',
    'volumes: ["./site.conf:/etc/site.conf:ro,z", "/etc/localtime:/etc/localtime:ro"]',
    'userns_mode: host',
    'pids_limit: -1',
  );
  for (const file of [orders, typical])
    for (const target of [localCluster, servers]) {
      const files = { 'compose.yaml': file, '.env': 'DATABASE_PASSWORD=secret', 'site.conf': '' };
      expect(convert(files, target).warnings).toEqual([]);
    }
});
