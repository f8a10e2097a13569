import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ContainerConfig } from '#runtime';
import { directory, file, symlink, tar } from '../../../libs/images/src/tar/tar.fixture';
import { containerOf } from './container-runtime.contract';
import { FakeRegistry } from './images/fake-registry';
import { imageOf } from './images/made-image';
import { type Pods, until } from './pods.contract';

/** `cap_net_bind_service=ep` as a `struct vfs_cap_data` of revision 2 (linux/capability.h). */
const bindService = Buffer.from('0100000200040000000000000000000000000000', 'hex');

/** What images that were made for containerd expect of a runtime that pulls from the loopback address. Needs a static busybox. */
export function describeImageSettings(get: () => Pods): void {
  const { security } = containerOf('', []);
  let registry: FakeRegistry;
  let layer: Buffer;
  let home: string;
  let images = 0;

  beforeAll(async () => {
    registry = await FakeRegistry.start();
    home = mkdtempSync(join(tmpdir(), 'nestor-mounts-'));
    const busybox = readFileSync('/bin/busybox');
    layer = tar(
      file('bin/busybox', busybox, { mode: 0o755 }),
      ...['sh', 'cat', 'id', 'sleep'].map((name) => symlink(`bin/${name}`, 'busybox')),
      file('capable/grep', busybox, { mode: 0o755, pax: [['SCHILY.xattr.security.capability', bindService]] }),
      file('store/passwd', 'app:x:1234:1234::/home/app:/bin/sh\n'),
      symlink('etc/passwd', '/store/passwd'),
      directory('store/data', { uid: 1234, mode: 0o700 }),
      file('store/data/seed', 'seed\n'),
      symlink('data', '/store/data'),
    );
  });
  afterAll(async () => {
    await registry.stop();
    rmSync(home, { recursive: true });
  });

  /** Starts a container of an image with this configuration. */
  async function start(config: Record<string, unknown>, container: Partial<ContainerConfig> = {}): Promise<string> {
    const pods = get();
    registry.put('settings', `v${++images}`, imageOf([layer], config));
    const image = `${registry.host}/settings:v${images}`;
    await pods.runtime.pullImage(image);
    const { id } = await pods.run([], { image, ...container });
    await pods.runtime.startContainer(id);
    return id;
  }
  const script = (text: string) => ({ Entrypoint: [''], Cmd: ['sh', '-c', text] });

  test('a container stops with a real-time STOPSIGNAL', async () => {
    const id = await start({ ...script('trap "exit 7" 37; echo up; sleep 3600 & wait'), StopSignal: 'SIGRTMIN+3' });
    await until(async () => (await get().logOf(id)).includes('up') || undefined);
    await get().runtime.stopContainer(id, 60);
    expect((await get().ended(id)).exitCode).toBe(7);
  });

  test('a mount is visible although it is listed before its parent, and any user may use low ports', async () => {
    const mounts = ['/app/config', '/app'].map((containerPath, index) => {
      const hostPath = join(home, String(index));
      mkdirSync(hostPath);
      writeFileSync(join(hostPath, 'name'), `${containerPath}\n`);
      return { hostPath, containerPath, readOnly: false, propagation: 'private' } as const;
    });
    const id = await start(script('cat /app/config/name /proc/sys/net/ipv4/ip_unprivileged_port_start'), { mounts });
    expect(await get().outputOf(id)).toBe('/app/config\n0\n');
  });

  test('another user, named in a linked /etc/passwd, writes to a VOLUME on a read-only root', async () => {
    const config = { ...script('id -u; echo new >/data/new; cat /data/*'), User: 'app', Volumes: { '/data': {} } };
    const id = await start(config, { security: { ...security, readOnlyRootFilesystem: true } });
    expect(await get().outputOf(id)).toBe('1234\nnew\nseed\n');
  });

  test.each([
    ['the file capabilities of a program', ['/capable/grep'], '0000000000000400'],
    ['no other capabilities', ['/bin/busybox', 'grep'], '0000000000000000'],
  ])('another user without privilege escalation has %s', async (_, program, mask) => {
    const config = { Cmd: [...program, 'CapPrm', '/proc/self/status'], User: '101' };
    const id = await start(config, { security: { ...security, noNewPrivileges: true } });
    expect(await get().outputOf(id)).toBe(`CapPrm:\t${mask}\n`);
  });
}
