/** @needs root nats wireguard */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../tools/eventually';
import { onlyInLongRun } from '../tools/run-settings';
import { ServersLab, START_MS } from './servers-lab';

jest.setTimeout(START_MS);

describe('the check of a machine', () => {
  let lab: ServersLab;
  const removed: string[] = [];
  const program = (name: string) => join(lab.directory, 'programs', name);
  const uninstall = (...names: string[]) => {
    for (const name of names) renameSync(program(name), program(`${name}.removed`));
    removed.push(...names);
  };
  const reinstall = () => {
    for (const name of removed.splice(0)) renameSync(program(`${name}.removed`), program(name));
  };
  const describeMachine = () =>
    lab.sh(
      'host2',
      'find /var/lib /etc/systemd /run -xdev; ip -brief link; nft list ruleset; cat /proc/mounts /proc/sys/net/ipv4/ip_forward',
    );
  async function expectRefusal(script: string): Promise<string> {
    const before = await describeMachine();
    const command = lab.start('host2', script);
    expect(await command.exitCode).toBe(1);
    expect(await describeMachine()).toBe(before);
    return command.output;
  }

  beforeAll(async () => {
    lab = await ServersLab.create(2);
  });
  afterEach(reinstall);
  afterAll(() => lab?.destroy());

  it('passes with the programs of the manual, and changes nothing', async () => {
    const before = await describeMachine();
    const output = await lab.sh(
      'host2',
      'nestor server check --overlay wireguard --replicated-volumes 1Gi --logs 2>&1',
    );
    expect(output).toBe('This machine has what a server needs with these settings.\n');
    expect(await describeMachine()).toBe(before);
  });

  it.each(['check', 'init'])('%s names all that is wrong at once, with one command for Fedora', async (command) => {
    uninstall('perl', 'nats-server', 'ip', 'wg', 'btrfs', 'getfattr');
    writeFileSync(join(lab.directory, 'os-release'), 'ID=fedora\n');
    const listen =
      "dgram.createSocket('udp4').bind(51820); net.createServer().listen(80); net.createServer().listen(443, () => console.log('up'))";
    const listener = lab.start('host2', `exec node -e "${listen}"`);
    await listener.printed(/up/);
    const output = await expectRefusal(
      `unshare --mount sh -ec 'mount --bind ${lab.directory}/os-release /etc/os-release; mount -o remount,bind,noexec /var/lib
       nestor server ${command} --ingress --overlay wireguard --replicated-volumes 1Gi --cluster-cidr 10.0.0.0/16'`,
    ).finally(() => listener.stop());
    for (const text of ['perl, for', 'port 80,', '51820/udp', 'port 443,', 'noexec', 'overlaps with 10.0.0.0/16'])
      expect(output).toContain(text);
    expect(output).toMatch(
      /\n {2}sudo dnf install -y nats-server attr iproute perl-interpreter wireguard-tools btrfs-progs\n$/,
    );
  });

  it('names an old broker, and a kernel that refuses a device', async () => {
    uninstall('nats-server', 'ip');
    writeFileSync(program('nats-server'), '#!/bin/sh\necho nats-server: v2.8.4', { mode: 0o755 });
    writeFileSync(program('ip'), '#!/bin/sh\n[ "$5" != vxlan ] || { echo Unknown device type >&2; exit 2; }', {
      mode: 0o755,
    });
    expect(await expectRefusal('nestor server check')).toMatch(
      /2\.8\.4 is too old.*\n.*no vxlan \(Unknown device type/,
    );
  });

  it.each([
    ['mount -t tmpfs none /var/lib', '', 'a reboot deletes all data'],
    ['mount -o remount,bind,ro /var/lib', '', 'cannot run on /var/lib (ro)'],
    ['mount -t tmpfs none /sys/fs/cgroup', '', 'cgroup_enable=memory'],
    ['mount --bind -o ro /proc/sys /proc/sys', '', '/proc/sys/net is read-only'],
    ['mount --bind /bin/false $(command -v crun)', '', 'crun fails'],
    ['mount --bind /dev/null /etc/resolv.conf', '', 'has no nameserver'],
    ['true', '--port 4222', 'port 4222 is for another component'],
    ['true', '--public-addresses 10.0.0.13=203.0.113.1', 'publicAddresses lacks 10.0.0.12'],
    ['true', '--public-addresses 10.0.0.12=203.0.113.1,10.0.0.12=203.0.113.2', 'once for each server'],
  ])('notices %s %s', async (change, flags, text) => {
    expect(
      await lab.sh('host2', `unshare --mount sh -ec '${change}; nestor server check ${flags} 2>&1 || true'`),
    ).toContain(text);
  });

  it('creates no server whose data a reboot would delete, unless that is accepted', async () => {
    const script = 'mount -t tmpfs none /var/lib; nestor server init --yes 2>&1 || ls -A /var/lib';
    expect(await lab.sh('host2', `unshare --mount sh -ec '${script}'`)).toMatch(/add --accept data-in-memory\n$/);
  });

  it('reports rules that only iptables-legacy can change', async () => {
    const script = `PATH=/usr/sbin:$PATH; ip link add eth0 up type bridge; ip address add 192.0.2.1/24 dev eth0
      iptables-legacy -P FORWARD DROP; nestor server check --address 192.0.2.1 2>&1`;
    expect(await lab.sh('host2', `unshare --net sh -ec '${script}'`)).toContain('rules of iptables-legacy drop');
  });

  it('creates no server whose firewall the kernel refuses', async () => {
    uninstall('nft');
    const refusing = `#!/bin/sh
      rules=$(/bin/cat)
      case $rules in *nestor-firewall*hook*) echo Operation not supported >&2; exit 1 ;; esac
      echo "$rules" | "$0.removed" "$@"`;
    writeFileSync(program('nft'), refusing, { mode: 0o755 });
    await expect(lab.init('host2', '--runtime fake --firewall')).rejects.toThrow(
      /Operation not supported[^]*would have no firewall\nAll changes were rolled back/,
    );
  });

  describe('with a cluster', () => {
    let token: string;
    beforeAll(async () => {
      token = await lab.init('host1', '--overlay wireguard');
    });

    it("refuses a server and a worker for what the cluster's settings need", async () => {
      const worker = await lab.workerCommand();
      uninstall('perl', 'wg');
      for (const command of [`nestor server join ${token}`, worker])
        expect(await expectRefusal(command)).toContain('apt-get install -y perl-base wireguard-tools --');
    });

    it('tells an ordinary user to use sudo', async () => {
      const worker = await lab.workerCommand();
      const asUser = 'HOME=/nonexistent setpriv --reuid 1000 --regid 1000 --clear-groups';
      expect(await expectRefusal(`${asUser} ${worker}`)).toMatch(/needs root; run the command with sudo\n$/);
      for (const command of ['status', 'token create'])
        await expect(lab.sh('host1', `${asUser} nestor ${command}`)).rejects.toThrow('run the command with sudo');
    });

    it('refuses a setting whose program is missing', async () => {
      uninstall('btrfs');
      await expect(lab.sh('host1', 'nestor server config set replicatedVolumes=1Gi')).rejects.toThrow('-y btrfs-progs');
    });

    onlyInLongRun(() => {
      it('shows a program that is removed later in the status, until it is back', async () => {
        await lab.sh('host1', 'nestor server check');
        uninstall('nats-server');
        await expect(lab.sh('host1', 'nestor server check')).rejects.toThrow('nats-server, for servers, is not');
        await eventually(
          () => expect(lab.sh('host1', 'nestor status')).rejects.toThrow('nats-server, for servers'),
          START_MS,
        );
        reinstall();
        await lab.waitUntilHealthy('host1');
      });
    });
  });
});
