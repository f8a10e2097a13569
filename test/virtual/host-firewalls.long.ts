/** @needs root nats debootstrap */
// Boots no virtual machine: simulated servers run Debian 13's network programs from the image, on this machine's kernel.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findSystemProgram } from '#host';
import { ServersLab, START_MS } from '../server/servers-lab';
import { eventually } from '../tools/eventually';

const [ufw, firewalld, outside] = ['host1', 'host2', 'host3'] as const;
const servers = [ufw, firewalld];
const disk = join(process.env['NESTOR_CACHE_DIR'] ?? '/var/cache/nestor-ci', 'virtual/host-firewalls/disk');
const inDebian = `PATH=/usr/sbin:/usr/bin exec ${findSystemProgram('chroot')} /run/debian`;
const manual = readFileSync(join(__dirname, '../../docs/reference/network.md'), 'utf8');

/** With a read-only /sys, NetworkManager does not wait for udev. Its configuration replaces the rule of udev that exempts veth devices. */
const MOUNT_DEBIAN = `cd /run; mkdir image upper work debian
mount -o ro,loop ${disk} image
mount -t overlay -o lowerdir=image,upperdir=upper,workdir=work overlay debian
mount -t proc proc debian/proc; mount --bind /dev debian/dev; mount --bind -o ro /sys debian/sys
mkdir -p debian/run/dbus
printf '[main]\\nhostname-mode=none\\n[keyfile]\\nunmanaged-devices=driver:veth\\n' >debian/etc/NetworkManager/conf.d/lab.conf`;
/** Responds with the client's address, in more bytes than fit a packet. */
const SERVE = `http.createServer((request, response) => response.end(request.socket.remoteAddress.padEnd(1e5))).listen(8080, "0.0.0.0")`;
const FETCH = `fetch(process.argv[1], { signal: AbortSignal.timeout(3000) }).then(async (response) => console.log((await response.text()).trim()))`;
const pods = { a1: ufw, b1: ufw, a2: firewalld, b2: firewalld };

jest.setTimeout(2 * START_MS);

describe('servers behind ufw, and behind firewalld with NetworkManager', () => {
  let lab: ServersLab;
  const kubectl = async (args: string) => (await lab.sh(ufw, `kubectl ${args}`)).trim();
  const get = (pod: string, url: string) => kubectl(`exec ${pod} -- node -e '${FETCH}' ${url}`);
  const findAdvice = async (host: string) =>
    (await lab.sh(host, 'nestor server check 2>&1')).match(/sudo (ufw|firewall-cmd) .*/g) ?? [];
  const expectConnectivity = async () => {
    for (const pod of ['a1', 'a2'] as const) {
      const ip = await kubectl(`get pod ${pod} -o jsonpath={.status.podIP}`);
      for (const service of ['b1', 'b2'])
        await eventually(async () => expect(await get(pod, `http://${service}:8080`)).toBe(ip), 30_000);
      expect(await get(pod, 'https://kubernetes.default/version')).toContain('gitVersion');
      expect(await get(pod, `http://${ServersLab.ipOf(outside)}:8080`)).toBe(ServersLab.ipOf(pods[pod]));
    }
    await lab.waitUntilHealthy(ufw);
  };

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    for (const program of ['ufw', 'firewall-cmd', 'nmcli', 'nft', 'iptables', 'ip', 'bridge']) {
      const file = join(lab.directory, 'bin', program);
      rmSync(file, { force: true });
      writeFileSync(file, `#!/bin/sh\n${inDebian} ${program} "$@"\n`, { mode: 0o755, flag: 'wx' });
    }
    for (const host of lab.hosts) {
      await lab.must(host, 'ip link set eth0 mtu 1450; echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter');
      lab.start(host, `exec node -e '${SERVE}'`);
    }
    for (const host of servers) await lab.machine(host).run('sh', '-ec', MOUNT_DEBIAN);
    await lab.must(ufw, 'echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6');
    await lab.sh(ufw, 'ufw --force enable');
    await lab.start(firewalld, `${inDebian} dbus-daemon --system --nofork --print-address`).printed(/unix:/);
    for (const daemon of ['firewalld --nofork', 'NetworkManager --no-daemon'])
      lab.start(firewalld, `${inDebian} ${daemon}`);
    await eventually(() => lab.sh(firewalld, 'firewall-cmd --state; nmcli device'), 60_000);
    for (const host of servers) for (const command of await findAdvice(host)) await lab.sh(host, command);
    await lab.sh(ufw, /^sudo ufw .*/m.exec(manual)![0]);
    await lab.sh(firewalld, /^sudo firewall-cmd .*/m.exec(manual)![0].replace('10.0.0.12', ServersLab.ipOf(ufw)));
    await lab.formCluster('--runtime native', servers);
    for (const [name, nodeName] of Object.entries(pods)) {
      const image = '--image nestor.local/node --image-pull-policy IfNotPresent';
      const trust = '--env NODE_EXTRA_CA_CERTS=/var/run/secrets/kubernetes.io/serviceaccount/ca.crt';
      const place = `--overrides '${JSON.stringify({ spec: { nodeName } })}'`;
      await kubectl(`run ${name} ${image} ${trust} ${place} --command -- node -e '${SERVE}'`);
      await kubectl(`expose pod ${name} --port 8080 --type NodePort`);
    }
    await kubectl('wait --for=condition=Ready pod --all --timeout 60s || { kubectl get nodes,events; false; }');
  });
  afterAll(() => lab?.destroy());

  it('let pods reach DNS, the API, each other and the outside', expectConnectivity);

  it('have the advised ports and node ports open, and no other', async () => {
    const nodePort = await kubectl('get service b1 -o jsonpath={..nodePort}');
    for (const host of servers) {
      expect(await findAdvice(host)).toEqual([]);
      await lab.sh(outside, `curl -sk -m 5 https://${ServersLab.ipOf(host)}:6443`);
      const addresses = [nodePort, 8080].map((port) => `${ServersLab.ipOf(host)}:${port}`);
      await eventually(async () => expect(await lab.reaches(outside, addresses)).toEqual([true, false]));
    }
  });

  it('keep pods connected after a reload', async () => {
    await lab.sh(ufw, 'ufw reload');
    await lab.sh(firewalld, 'firewall-cmd --reload; nmcli general reload');
    await expectConnectivity();
  });

  it('apply a policy to Services, within and across machines', async () => {
    const ingress = [{ from: [{ podSelector: { matchLabels: { run: 'a1' } } }] }];
    const policy = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'a1' },
      spec: { podSelector: {}, ingress },
    };
    await kubectl(`apply -f - <<'END'\n${JSON.stringify(policy)}\nEND`);
    for (const url of ['http://b1:8080', 'http://b2:8080']) {
      await eventually(() => expect(get('a2', url)).rejects.toThrow('TimeoutError'));
      await get('a1', url);
    }
    await kubectl('delete networkpolicy a1');
  });
});
