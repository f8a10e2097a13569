import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ContainerConfig, type Mount, type SandboxConfig } from '#runtime';
import { containerOf } from './container-runtime.contract';
import { type Pods } from './pods.contract';

/** Pods with `hostUsers: false`. */
export function describeUserNamespaces(get: () => Pods, program: string | undefined): void {
  const { security } = containerOf('', []);
  const mounts = (): string => readFileSync('/proc/self/mountinfo', 'utf8');
  const volume = (hostPath: string, containerPath: string, readOnly = false): Mount => ({
    hostPath,
    containerPath,
    readOnly,
    propagation: 'host-to-container',
  });
  async function start(script: string, container: Partial<ContainerConfig> = {}, pod: Partial<SandboxConfig> = {}) {
    const started = await get().run(['sh', '-ec', script], container, { ...pod, hasUserNamespace: true });
    await get().runtime.startContainer(started.id);
    return started;
  }

  test('each user namespace has its own host IDs, and its root owns the image', async () => {
    const script = 'touch /etc/new /new /dev/shm/new; echo $(cat /proc/self/uid_map) $(stat -c %u /etc) >/dev/stdout';
    const pods = await Promise.all([
      start(script),
      start(script, { security: { ...security, privileged: true } }, { shareProcessNamespace: true }),
    ]);
    const outputs = await Promise.all(pods.map(({ id }) => get().outputOf(id)));
    for (const output of outputs) expect(output).toMatch(/^0 \d{10} 65536 0\n$/);
    expect(outputs[0]).not.toBe(outputs[1]);
  });

  test('volumes keep their owners in a user namespace, and no mount is left or lost', async () => {
    const { runtime } = get();
    const home = mkdtempSync(join(tmpdir(), 'nestor-idmap-'));
    execFileSync('mount', ['--make-shared', '-o', 'nosuid,nodev', '-t', 'tmpfs', 'idmap-volume', home]);
    try {
      mkdirSync(join(home, 'inner'));
      execFileSync('mount', ['-t', 'tmpfs', 'inner', join(home, 'inner')]);
      writeFileSync(join(home, 'inner/file'), 'inner\n');
      writeFileSync(join(home, 'secret'), 'secret\n', { mode: 0o640 });
      const { id, sandbox } = await start('exec sleep 3600 >/dev/stdout', {
        security: { ...security, user: '1234:0', readOnlyRootFilesystem: true },
        mounts: [volume(home, '/data'), volume(join(home, 'secret'), '/secret', true), volume(home, '/ro', true)],
      });
      const script = 'cat /secret; touch /data/new; touch /ro/new || echo read-only';
      const { stdout } = await runtime.execSync(id, ['sh', '-c', script], 20_000);
      expect(stdout.toString()).toBe('secret\nread-only\n');
      // In a user namespace, crun 1.8 clones each volume without AT_RECURSIVE. Its commit "linux: honor rbind" fixed that for 1.9.
      const ignoresRbind = program === 'crun' && /version 1\.8\b/.test(execFileSync('crun', ['--version']).toString());
      const inner = await runtime.execSync(id, ['ls', '/data/inner'], 20_000);
      expect([inner.exitCode, inner.stdout.toString()]).toEqual([0, ignoresRbind ? '' : 'file\n']);
      expect(statSync(join(home, 'new'))).toMatchObject({ uid: 1234, gid: 0 });
      expect(mounts().match(/idmap-volume/g)).toHaveLength(1);
      await runtime.removeSandbox(sandbox.id);
      expect([id, sandbox.id].filter((one) => mounts().includes(one))).toEqual([]);
      expect(existsSync(join(home, 'inner/file'))).toBe(true);
    } finally {
      execFileSync('umount', ['--recursive', home]);
      rmSync(home, { recursive: true });
    }
  });

  test('names an ID or a volume that a user namespace cannot have', async () => {
    await expect(start('true', { security: { ...security, user: '70000' } })).rejects.toThrow('ID 70000 is too large');
    await expect(start('true', { mounts: [volume('/sys/kernel', '/kernel', true)] })).rejects.toThrow(
      'cannot mount /sys/kernel in a pod with hostUsers: false: its file system does not support idmapped mounts',
    );
  });
}
