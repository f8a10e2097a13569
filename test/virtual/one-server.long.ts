/** @needs root busybox dockerd pebble qemu */
import { shell } from './shell';
import { ARCHIVE_NAME, SHOP, step, TutorialLab, WAIT_MS } from './tutorial-lab';
import { type VirtualMachine } from './virtual-machine';

jest.setTimeout(3 * WAIT_MS);

// The tests build on each other.
describe('one server with Debian 13', () => {
  const lab = new TutorialLab('one-server');
  let server: VirtualMachine;

  beforeAll(async () => {
    server = await lab.start();
  });
  afterAll(() => lab.destroy());

  it("creates a server with cgroups v2, AppArmor and the kernel's WireGuard", async () => {
    await server.sh('sudo nestor server check');
    await lab.createCluster(server);
    expect(await server.sh('stat -fc %T /sys/fs/cgroup; aa-enabled')).toBe('cgroup2fs\nYes\n');
    expect(await server.sh('ip link show type wireguard')).toContain('UP');
    await server.waitUntilHealthy();
  });

  it('closes internal ports, and leaves all ports of sshd open', async () => {
    await lab.expectClosedPort(server);
    for (const port of [22, 2222])
      expect(await shell(`ssh-keyscan -T 60 -t ed25519 -p ${port} ${server.address}`)).toContain('ssh-ed25519');
  });

  it('serves an image from the laptop over HTTPS', async () => {
    expect(await lab.deploy(server)).toContain(SHOP);
  });

  it('releases a second version, and rolls back', async () => {
    await lab.onLaptop(step('Release a second version'));
    await lab.expectServed(server, 'Half price today');
    await lab.onLaptop(step('Roll back'));
    await lab.expectServed(server);
  });

  it('keeps the ingress and DNS during systemctl restart', async () => {
    const lasting = 'pgrep -f "run (ingress|dns) --pki"';
    const before = await server.sh(lasting);
    await server.sh('systemctl restart nestor-server');
    expect(await lab.visit(server)).toContain(SHOP);
    await server.waitUntilHealthy();
    expect(await server.sh(lasting)).toBe(before);
  });

  it('ends the ingress and DNS, but no pod, on systemctl stop', async () => {
    const left = await server.sh('systemctl stop nestor-server; ps -eo args; systemctl start nestor-server');
    await server.waitUntilHealthy();
    expect(left).not.toMatch(/--pki|nats-server/);
    expect(left).toContain('httpd');
  });

  it('is not restarted by needrestart when a program has been updated', async () => {
    const output = await server.sh(`program=$(which nats-server); cp $program $program.new; mv $program.new $program
      needrestart -l -r a 2>&1`);
    expect(output).toMatch(/being deferred:\s+systemctl restart nestor-server/);
  });

  it('keeps systemd from deleting old files of nginx', async () => {
    const output = await server.sh(`cd /tmp; mkdir nestor-nginx-1 other; touch nestor-nginx-1/live other/live
      echo 'q /tmp 1777 root root 0' >/run/tmpfiles.d/tmp.conf; systemd-tmpfiles --clean --prefix /tmp
      rm /run/tmpfiles.d/tmp.conf; ls */live`);
    expect(output).toBe('nestor-nginx-1/live\n');
  });

  it('restarts from a newly unpacked archive, while pods keep running', async () => {
    // httpd forks for each request of a probe. Only the containers' first processes lead a session.
    const listPods = (): Promise<string> => server.sh(`ps -C httpd -o pid=,sid= | awk '$1 == $2 { print $1 }'`);
    const before = await listPods();
    expect(before).toMatch(/^(\d+\n){2}$/);
    await server.sh(`mv /opt/nestor /opt/nestor.old; tar -xzf ${ARCHIVE_NAME} -C /opt`);
    expect(await server.sh('sudo nestor upgrade')).toContain('All servers run');
    expect(await server.sh('rm -r /opt/nestor.old; needrestart -b -l')).not.toContain('nestor');
    expect(await listPods()).toEqual(before);
  });
});
