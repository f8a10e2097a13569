import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { resources, type ConfigMap, type Container, type PodSpec } from '#api';
import { removeTree } from '../volumes/mounts';
import { AgentHarness } from '../testing/agent-harness';

/** The agent with a real data directory. The runtime is scripted: tests read the files that containers would mount. */
describe('files of a pod', () => {
  let harness: AgentHarness;
  let dataDir: string;
  beforeEach(async () => {
    dataDir = await fs.realpath(await fs.mkdtemp(path.join(os.tmpdir(), 'agent-')));
    harness = new AgentHarness();
    await harness.start({ dataDir, usesHostFilesystem: true, clusterDns: '10.96.0.10' });
  });
  afterEach(async () => {
    await harness.stop();
    await removeTree(dataDir);
  });

  const settings = (data: Record<string, string>): ConfigMap => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'default', name: 'settings' },
    data,
  });
  /** File operations take real time, while the fake clock advances by `stepMs` in each round. */
  const until = async (condition: () => boolean | Promise<boolean>, stepMs = 10): Promise<void> => {
    const deadline = performance.now() + 30_000;
    while (!(await condition()) && performance.now() < deadline) {
      await harness.run(stepMs);
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
    expect(await condition()).toBe(true);
  };
  const mountsOf = () => {
    const { mounts } = harness.runtime.configs.get(harness.runtime.running('main')!.id)!;
    return new Map(mounts.map((mount) => [mount.containerPath, mount]));
  };
  const read = (containerPath: string, file = ''): Promise<string> =>
    fs.readFile(path.join(mountsOf().get(containerPath)!.hostPath, file), 'utf8');

  describe('with recursiveReadOnly', () => {
    const addPod = async (recursiveReadOnly: string, isSupported: boolean): Promise<void> => {
      harness.runtime.hasRecursiveReadOnlyMounts = isSupported;
      // The node's next report asks the runtime again.
      await harness.run(15_000);
      harness.cluster.add(
        harness.pod('web', (pod) => {
          pod.spec!.volumes = [{ name: 'data', emptyDir: {} }];
          pod.spec!.containers[0]!.volumeMounts = [
            { name: 'data', mountPath: '/data', readOnly: true, recursiveReadOnly },
          ];
        }),
      );
    };
    const containerStatus = () => harness.status('web').containerStatuses?.[0];

    it.each([
      ['Enabled', true, 'Enabled'],
      ['IfPossible', true, 'Enabled'],
      ['IfPossible', false, 'Disabled'],
      ['Disabled', true, 'Disabled'],
    ])('%s with runtime support %s is reported as %s', async (mode, isSupported, reported) => {
      await addPod(mode, isSupported);
      await until(() => harness.status('web').phase === 'Running');
      expect(mountsOf().get('/data')?.isRecursivelyReadOnly === true).toBe(reported === 'Enabled');
      expect(containerStatus()?.volumeMounts?.[0]?.recursiveReadOnly).toBe(reported);
      const [defaultHandler] = harness.cluster.get(resources.nodes, 'n1')?.status?.runtimeHandlers ?? [];
      expect(defaultHandler?.features?.recursiveReadOnlyMounts).toBe(isSupported);
    });

    it('does not start a container that requires it from a runtime without support', async () => {
      await addPod('Enabled', false);
      await until(() => containerStatus()?.state?.waiting?.reason === 'CreateContainerConfigError');
      expect(containerStatus()?.state?.waiting?.message).toBe(
        'failed to resolve recursive read-only mode: volume "data" requested recursive read-only mode, but it is not supported by the runtime',
      );
    });
  });

  it('creates volumes, /etc files and the termination log', async () => {
    harness.cluster.add(settings({ color: 'blue' }));
    harness.cluster.add(
      harness.pod('web', (pod) => {
        pod.spec!.volumes = [
          { name: 'settings', configMap: { name: 'settings' } },
          { name: 'scratch', emptyDir: {} },
          { name: 'about', downwardAPI: { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }] } },
        ];
        pod.metadata!.labels = { app: 'web' };
        pod.spec!.hostAliases = [{ ip: '1.2.3.4', hostnames: ['a', 'b'] }];
        pod.spec!.containers[0]!.volumeMounts = [
          { name: 'settings', mountPath: '/settings' },
          { name: 'scratch', mountPath: '/scratch' },
          { name: 'scratch', mountPath: '/part', subPath: 'some/part' },
          { name: 'about', mountPath: '/about', readOnly: true },
        ];
      }),
    );
    await until(() => harness.status('web').phase === 'Running');
    expect(await read('/settings', 'color')).toBe('blue');
    expect(await read('/about', 'labels')).toBe('app="web"');
    expect(mountsOf().get('/settings')?.readOnly).toBe(true);
    expect(mountsOf().get('/scratch')?.readOnly).toBe(false);
    expect((await fs.stat(mountsOf().get('/part')!.hostPath)).isDirectory()).toBe(true);
    expect(await read('/etc/hostname')).toBe('web\n');
    expect(await read('/etc/resolv.conf')).toMatch(
      /^search default\.svc\.cluster\.local svc\.cluster\.local cluster\.local.*\nnameserver 10\.96\.0\.10\noptions ndots:5\n$/,
    );
    const hosts = await read('/etc/hosts');
    expect(hosts).toMatch(/^# Kubernetes-managed hosts file\.\n127\.0\.0\.1\tlocalhost\n/);
    expect(hosts).toContain('10.0.1.2\tweb\n');
    expect(hosts).toContain('# Entries added by HostAliases.\n1.2.3.4\ta\tb\n');
  });

  it('updates a volume when its ConfigMap changes', async () => {
    harness.cluster.add(settings({ color: 'blue' }));
    harness.cluster.add(
      harness.pod('web', (pod) => {
        pod.spec!.volumes = [{ name: 'settings', configMap: { name: 'settings' } }];
        pod.spec!.containers[0]!.volumeMounts = [{ name: 'settings', mountPath: '/settings' }];
      }),
    );
    await until(() => harness.status('web').phase === 'Running');
    harness.cluster.edit(resources.configMaps, 'default/settings', (map) => (map.data = { color: 'red' }));
    await until(async () => (await read('/settings', 'color')) === 'red', 1000);
  });

  it('reports the volume that cannot be mounted, and starts the pod once it can', async () => {
    harness.cluster.add(
      harness.pod('web', (pod) => {
        pod.spec!.volumes = [{ name: 'settings', configMap: { name: 'settings' } }];
        pod.spec!.containers[0]!.volumeMounts = [{ name: 'settings', mountPath: '/settings' }];
      }),
    );
    await until(() => harness.cluster.events.length > 0);
    expect(harness.cluster.events[0]).toBe(
      'Warning FailedMount Pod/web: MountVolume.SetUp failed for volume "settings" : configmap "settings" not found',
    );
    expect(harness.status('web').containerStatuses?.[0]?.state?.waiting).toEqual({ reason: 'ContainerCreating' });
    harness.cluster.add(settings({}));
    await until(() => harness.status('web').phase === 'Running', 1000);
  });

  it('reports the termination message of a container', async () => {
    harness.cluster.add(harness.pod('job', (pod) => (pod.spec!.restartPolicy = 'Never')));
    await until(() => harness.status('job').phase === 'Running');
    await fs.writeFile(mountsOf().get('/dev/termination-log')!.hostPath, 'out of cheese');
    harness.runtime.exit('main', 2);
    await until(() => harness.status('job').phase === 'Failed');
    expect(harness.status('job').containerStatuses?.[0]?.state?.terminated).toMatchObject({
      exitCode: 2,
      reason: 'Error',
      message: 'out of cheese',
    });
  });

  describe('as with a kubelet', () => {
    const add = (spec: Partial<PodSpec>, main: Partial<Container> = {}): void => {
      harness.cluster.add(
        harness.pod('web', (pod) => {
          Object.assign(pod.spec!, spec);
          Object.assign(pod.spec!.containers[0]!, main);
        }),
      );
    };
    const start = (...args: Parameters<typeof add>): Promise<void> => {
      add(...args);
      return until(() => harness.status('web').phase === 'Running');
    };
    const expectEvent = (text: string) => until(() => harness.cluster.events.some((line) => line.includes(text)));
    const qualified = { subdomain: 'all', setHostnameAsFQDN: true };

    // oxlint-disable-next-line jest/expect-expect -- `start` waits until the pod runs
    it('starts a pod whose unused volume is missing', () =>
      start({ volumes: [{ name: 'keys', secret: { secretName: 'absent' } }] }));

    it('reports a running init container as started', async () => {
      add({ initContainers: [{ name: 'init', image: 'image' }] });
      await until(() => harness.status('web').initContainerStatuses?.[0]?.started === true);
    });

    it('refuses a subPathExpr with a missing or empty variable', async () => {
      const volumeMounts = [{ name: 'v', mountPath: '/v', subPathExpr: '$(B)/$(A)' }];
      add({ volumes: [{ name: 'v', emptyDir: {} }] }, { volumeMounts, env: [{ name: 'A', value: '' }] });
      await expectEvent('Error: missing value for A, B');
    });

    it('lists a qualified host name once in /etc/hosts', async () => {
      await start(qualified);
      expect(await read('/etc/hosts')).toContain('\tweb.all.default.svc.cluster.local\tweb\n');
    });

    it('says that a qualified host name is too long', async () => {
      add({ ...qualified, hostname: 'a'.repeat(60) });
      await expectEvent('is too long (64 characters is the max, 90 characters requested)');
    });

    it("writes the machine's name to /etc/hostname with hostNetwork", async () => {
      await start({ hostNetwork: true });
      expect(await read('/etc/hostname')).toBe(`${os.hostname()}\n`);
    });

    it('protects /etc/resolv.conf and /etc/hostname on a read-only root', async () => {
      await start({}, { securityContext: { readOnlyRootFilesystem: true } });
      const readOnly = [...mountsOf().values()].filter((mount) => mount.readOnly);
      expect(readOnly.map(({ containerPath }) => containerPath)).toEqual(['/etc/resolv.conf', '/etc/hostname']);
    });

    it('reports the end of a long termination message', async () => {
      await start({ restartPolicy: 'Never' });
      await fs.writeFile(mountsOf().get('/dev/termination-log')!.hostPath, `${'x'.repeat(5000)}end`);
      harness.runtime.exit('main', 2);
      await until(() => harness.status('web').phase === 'Failed');
      expect(harness.status('web').containerStatuses?.[0]?.state?.terminated?.message).toMatch(/^x{4093}end$/);
    });

    it('finds a seccomp profile that a DaemonSet has installed', async () => {
      const profile = path.join(dataDir, 'nodes/n1/seccomp/audit.json');
      await fs.mkdir(path.dirname(profile), { recursive: true });
      await fs.writeFile(profile, '{}');
      await start({ securityContext: { seccompProfile: { type: 'Localhost', localhostProfile: 'audit.json' } } });
      expect(harness.runtime.configs.get(harness.runtime.running('main')!.id)?.security.seccomp).toContain(profile);
    });
  });

  it('removes the directory of a deleted pod', async () => {
    harness.cluster.add(
      harness.pod('web', (pod) => (pod.spec!.volumes = [{ name: 'scratch', emptyDir: { medium: '' } }])),
    );
    await until(() => harness.status('web').phase === 'Running');
    const pods = path.join(dataDir, 'nodes/n1/pods');
    expect(await fs.readdir(pods)).toEqual(['uid-web']);
    await harness.cluster.client.delete(resources.pods, { namespace: 'default', name: 'web' });
    await until(async () => (await fs.readdir(pods)).length === 0);
    expect(harness.runtime.sandboxes.size).toBe(0);
  });
});
