/** @needs root cni crun runc */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { systemClock } from '#machinery';
import { withHostMutex } from '#process';
import {
  type CniDirectories,
  type ContainerConfig,
  createNativeRuntime,
  type NativeRuntime,
  purgeNative,
  type WantedPrograms,
} from '#runtime';
import { silentLogger } from '#telemetry';
import { onlyInLongRun } from '../../tools/run-settings';
import { describeCni } from './cni.contract';
import { Collector, containerOf, describeContainerRuntime, sandboxOf } from './container-runtime.contract';
import { describeImageSettings } from './image-settings.contract';
import { describePods, Pods, until } from './pods.contract';
import { describeUserNamespaces } from './user-namespaces.contract';

const second = 16 + 3 * (process.pid % 70);
const image = 'nestor.local/node';
/** All tests share one image store, so that the images are built once. */
const imageHome = mkdtempSync(join(tmpdir(), 'nestor-native-images-'));
afterAll(() => rmSync(imageHome, { recursive: true }));

const ociRuntimes: readonly { name: string; subnet: string; wanted: WantedPrograms }[] = [
  { name: 'crun', subnet: '10.196', wanted: { runtime: 'crun' } },
  { name: 'runc', subnet: '10.197', wanted: { runtime: 'runc' } },
  { name: "Nestor's launcher", subnet: '10.195', wanted: { runtime: 'launcher' } },
];

/** The expected limit of open files in a container: the limit of this process, but at most 1048576. */
function openFiles(): number {
  const limit = /^Max open files\s+\S+\s+(\S+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
  return Math.min(limit === 'unlimited' ? Infinity : Number(limit), 2 ** 20);
}

/** A node of a separate cluster, with a temporary directory. */
class NativeLab {
  readonly home = mkdtempSync(join(tmpdir(), 'nestor-native-'));
  readonly runtime: NativeRuntime;
  private last = 1;

  constructor(
    readonly cluster: string,
    private readonly subnet: string,
    private readonly programs: WantedPrograms,
    private readonly cni?: CniDirectories,
  ) {
    this.runtime = this.open();
  }

  /** Opens another runtime of the same node, like an agent after a restart. */
  open(): NativeRuntime {
    return createNativeRuntime({
      cluster: this.cluster,
      clusterCidr: `${this.subnet}.0/24`,
      gateway: `${this.subnet}.1`,
      directory: join(this.home, 'native', 'n1'),
      images: { directory: imageHome, mutex: withHostMutex },
      node: 'n1',
      programs: this.programs,
      // The machine's own /etc/cni/net.d may have a network, and containerd makes it readable only for root.
      cni: this.cni ?? { plugins: [] },
      clock: systemClock,
      random: Math.random,
      logger: silentLogger(),
    });
  }

  nextIp(): string {
    return `${this.subnet}.${++this.last}`;
  }

  async purge(): Promise<void> {
    await this.runtime.close();
    await purgeNative({ directory: join(this.home, 'native'), cluster: this.cluster, clock: systemClock });
    rmSync(this.home, { recursive: true, force: true });
  }
}

describe('pods connected by CNI plugins', () => {
  describeCni(`10.194.${second}.0/24`, (configurations) => {
    const directories = { configurations, plugins: ['/usr/lib/cni'] };
    const lab = new NativeLab(`native-${process.pid}-d`, `10.193.${second}`, {}, directories);
    const pods = new Pods(
      lab.runtime,
      image,
      () => lab.nextIp(),
      () => lab.open(),
    );
    return { runtime: lab.runtime, pods, purge: () => lab.purge() };
  });
});

function describeOciRuntime({ name, subnet, wanted }: (typeof ociRuntimes)[number]): void {
  describe('the native runtime implements the contract', () => {
    describeContainerRuntime(
      async () => {
        const lab = new NativeLab(`native-${process.pid}-a`, `${subnet}.${second}`, wanted);
        await lab.runtime.ensureLocalImages();
        return { runtime: lab.runtime, image, nextIp: () => lab.nextIp(), cleanUp: () => lab.purge() };
      },
      { hasKnownImages: name !== ociRuntimes[0]?.name },
    );
  });

  describe('pods on the native runtime', () => {
    let lab: NativeLab;
    let runtime: NativeRuntime;
    let pods: Pods;

    beforeAll(async () => {
      lab = new NativeLab(`native-${process.pid}-b`, `${subnet}.${second + 1}`, wanted);
      runtime = lab.runtime;
      pods = new Pods(
        runtime,
        image,
        () => lab.nextIp(),
        () => lab.open(),
      );
      await runtime.ensureLocalImages();
    });
    const labs: NativeLab[] = [];
    afterAll(async () => {
      for (const one of [lab, ...labs]) await one.purge();
    });

    describePods(() => pods);
    describeImageSettings(() => pods);
    if (wanted.runtime !== 'launcher') describeUserNamespaces(() => pods, wanted.runtime);

    test('supports recursive read-only mounts', async () => {
      expect((await pods.runtime.info()).hasRecursiveReadOnlyMounts).toBe(true);
    });

    test('containers, logs and exit codes survive a restart of the agent', async () => {
      const starter = lab.open();
      const { id, config } = await pods.run(
        ['sh', '-c', 'echo before; sleep 0.3; echo after; exit 4'],
        {},
        {},
        starter,
      );
      await starter.startContainer(id);
      await starter.close();
      const next = lab.open();
      try {
        const status = await until(async () => {
          const [found] = await next.listContainers(config.pod.uid);
          return found?.state === 'exited' ? found : undefined;
        });
        expect(status).toMatchObject({ exitCode: 4, reason: 'Error' });
        const out = new Collector();
        await next.logs(id, { follow: false, timestamps: false }, out, out);
        expect(out.text).toBe('before\nafter\n');
      } finally {
        await next.close();
      }
    });

    test('a pod can connect to the address of another pod', async () => {
      const server = await pods.run(['node', '-e', 'require("net").createServer((s) => s.end("hello")).listen(80)']);
      await runtime.startContainer(server.id);
      const client = `const connect = () => require("net").connect(80, "${server.config.ip}")
      .on("error", () => setTimeout(connect, 50)).on("data", (data) => console.log(String(data))); connect()`;
      const { id } = await pods.run(['node', '-e', client]);
      await runtime.startContainer(id);
      expect(await pods.outputOf(id)).toBe('hello\n');
    });

    test('a host port reaches its pod on every address of the host', async () => {
      const hostPort = 21_000 + (process.pid % 10_000);
      const { id, sandbox } = await pods.run(
        ['node', '-e', 'require("net").createServer((s) => s.end("hello")).listen(80, () => console.log("up"))'],
        {},
        { portMappings: [{ containerPort: 80, hostPort, protocol: 'TCP' }] },
      );
      await runtime.startContainer(id);
      await until(async () => (await pods.logOf(id)).includes('up') || undefined);
      expect(await text(connect(hostPort, '127.0.0.1'))).toBe('hello');
      // The pod can reach itself through the host port, which requires hairpin mode on its bridge port.
      const itself = `require("net").connect(${hostPort}, "${subnet}.${second + 1}.1").pipe(process.stdout)`;
      const { stdout } = await runtime.execSync(id, ['node', '-e', itself], 10_000);
      expect(stdout.toString()).toBe('hello');
      await runtime.removeSandbox(sandbox.id);
      await expect(text(connect(hostPort, '127.0.0.1'))).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    });

    test('restores the rules, routes and devices that another program has removed', async () => {
      const hostPort = 11_000 + (process.pid % 10_000);
      const { id, sandbox, config } = await pods.run(
        ['node', '-e', 'require("net").createServer((s) => s.end("hello")).listen(80, () => console.log("up"))'],
        {},
        { portMappings: [{ containerPort: 80, hostPort, protocol: 'TCP' }] },
      );
      await runtime.startContainer(id);
      await until(async () => (await pods.logOf(id)).includes('up') || undefined);
      const shell = (command: string): string => execFileSync('sh', ['-ec', command], { encoding: 'utf8' });
      const bridge = /dev (nst\w+)/.exec(shell(`ip route get ${config.ip}`))?.[1];
      const table = new RegExp(`${bridge}-\\w+`).exec(shell('nft list tables'))?.[0];
      for (const damage of [
        `nft delete table ip ${table}`,
        `nft flush chain ip ${table} ports`,
        `ip route flush dev ${bridge}`,
        `ip address flush dev ${bridge}; ip link set ${bridge} down`,
        `ip link delete ${bridge}`,
        `ip link delete nsv${sandbox.id.slice(0, 12)}; ip neighbour flush dev ${bridge}`,
      ]) {
        shell(damage);
        await runtime.repairNetwork();
        expect([damage, await text(connect(hostPort, '127.0.0.1')).catch(String)]).toEqual([damage, 'hello']);
      }
      await runtime.removeSandbox(sandbox.id);
    });

    test('attaches to the input and output of a container', async () => {
      const { id } = await pods.run(['sh', '-c', 'while read x; do echo "got $x"; done'], {
        stdin: true,
        stdinOnce: true,
      });
      await runtime.startContainer(id);
      const [stdin, stdout] = [new PassThrough(), new Collector()];
      const attached = runtime.attach(id, { tty: false, stdin, stdout, stderr: new Collector() });
      stdin.write('one\n');
      await until(() => Promise.resolve(stdout.text.includes('got one\n') || undefined));
      stdin.end('two\n');
      await attached;
      expect(stdout.text).toBe('got one\ngot two\n');
      expect(await pods.ended(id)).toMatchObject({ exitCode: 0 });
    });

    test('detaches at the end of the input if the container keeps its input open', async () => {
      const { id } = await pods.run(['sh', '-c', 'cat; echo closed'], { stdin: true });
      await runtime.startContainer(id);
      await runtime.attach(id, { tty: false, stdin: new PassThrough().end('hello\n'), stdout: new Collector() });
      expect(await until(async () => (await pods.logOf(id)) || undefined)).toBe('hello\n');
      expect(await runtime.containerStatus(id)).toMatchObject({ state: 'running' });
    });

    test('attaches to the terminal of a container, and resizes it', async () => {
      const { id } = await pods.run(['sh', '-c', 'tty; echo ready; read x; stty size; echo "got $x"; exit 3'], {
        tty: true,
        stdin: true,
      });
      await runtime.startContainer(id);
      await until(async () => (await pods.logOf(id)).includes('ready') || undefined);
      const [stdin, stdout] = [new PassThrough(), new Collector()];
      async function* sizes() {
        yield { width: 93, height: 19 };
        stdin.write('word\n');
        await until(() => Promise.resolve(stdout.text.includes('got') || undefined));
      }
      await runtime.attach(id, { tty: true, stdin, stdout, resize: sizes() });
      expect(await pods.ended(id)).toMatchObject({ exitCode: 3 });
      expect(await pods.outputOf(id)).toMatch(/^\/dev\/(pts\/0|console)\r\nready\r\nword\r\n19 93\r\ngot word\r\n$/);
    });

    test('reports the name of an unknown user', async () => {
      const security = { ...containerOf(image, []).security, user: 'nobody-here' };
      await expect(pods.run(['true'], { security })).rejects.toMatchObject({
        code: 'create-failed',
        message: 'unable to find user nobody-here: no matching entries in passwd file',
      });
    });

    test('a container is confined: seccomp, capabilities, no_new_privs, open files, masked and read-only paths', async () => {
      const security = {
        ...containerOf(image, []).security,
        user: '1234',
        seccomp: 'runtime/default',
        noNewPrivileges: true,
        capabilitiesDrop: ['ALL'],
        capabilitiesAdd: ['NET_BIND_SERVICE'],
      };
      const script = `cat /proc/self/status; echo "files $(ulimit -n)"; echo "kcore $(cat /proc/kcore | wc -c)";
      (echo x > /proc/sys/kernel/domainname) 2>/dev/null || echo kept; echo out > /dev/stdout; chroot / true || echo refused`;
      const { id } = await pods.run(['sh', '-c', script], { security });
      await runtime.startContainer(id);
      const lines = (await pods.outputOf(id)).split('\n').map((line) => line.replace(/\s+/g, ' '));
      const expected = [
        ...['Seccomp: 2', 'NoNewPrivs: 1', 'CapBnd: 0000000000000400', 'CapEff: 0000000000000000'],
        ...[`files ${openFiles()}`, 'kcore 0', 'kept', 'out', 'refused'],
      ];
      expect(expected.filter((line) => !lines.includes(line))).toEqual([]);
      const { exitCode, stdout } = await runtime.execSync(
        await running(security),
        ['cat', '/proc/self/status'],
        10_000,
      );
      expect([exitCode, stdout.toString()]).toEqual([0, expect.stringMatching(/^Seccomp:\s+2$/m)]);
    });

    const running = async (security: ContainerConfig['security']): Promise<string> => {
      const { id } = await pods.run(['sleep', '3600'], { security });
      await runtime.startContainer(id);
      return id;
    };

    test('symbolic links in a volume cannot redirect a mount out of the container', async () => {
      const directory = mkdtempSync(join(tmpdir(), 'nestor-links-'));
      const volume = join(directory, 'volume');
      mkdirSync(volume);
      const name = `nestor-escaped-${process.pid}`;
      for (const [link, to] of [
        ['root', '/'],
        ['above', '../../../../..'],
      ] as const) {
        symlinkSync(to, join(volume, link));
      }
      const mountAt = (hostPath: string, containerPath: string) =>
        ({ hostPath, containerPath, readOnly: false, propagation: 'private' }) as const;
      const paths = [`/v/root/${name}-1`, `/v/above/${name}-2`];
      const { id } = await pods.run(['sh', '-c', `ls -d /${name}-1 /${name}-2`], {
        mounts: [mountAt(volume, '/v'), ...paths.map((path) => mountAt(join(directory, 'empty'), path))],
      });
      await runtime.startContainer(id);
      expect((await pods.outputOf(id)).trim().split('\n')).toHaveLength(2);
      expect(readdirSync('/').filter((entry) => entry.startsWith(name))).toEqual([]);
      rmSync(directory, { recursive: true });
    });

    test('with bidirectional mount propagation, the host sees mounts of the container', async () => {
      const volume = mkdtempSync(join(tmpdir(), 'nestor-shared-'));
      execFileSync('mount', ['--bind', volume, volume]);
      execFileSync('mount', ['--make-shared', volume]);
      try {
        const { id, sandbox } = await pods.run(
          ['sh', '-c', 'mkdir /v/inner && mount -t tmpfs inner /v/inner && touch /v/inner/seen && sleep 3600'],
          {
            security: { ...containerOf(image, []).security, privileged: true },
            mounts: [{ hostPath: volume, containerPath: '/v', readOnly: false, propagation: 'bidirectional' }],
          },
        );
        await runtime.startContainer(id);
        await until(() => Promise.resolve(existsSync(join(volume, 'inner', 'seen')) || undefined));
        await runtime.removeSandbox(sandbox.id);
      } finally {
        execFileSync('umount', ['--recursive', volume]);
        rmSync(volume, { recursive: true });
      }
    });

    test('refuses bidirectional mount propagation on a private mount', async () => {
      const volume = mkdtempSync(join(tmpdir(), 'nestor-private-'));
      execFileSync('mount', ['--bind', '--make-private', volume, volume]);
      try {
        const mounts = [
          { hostPath: volume, containerPath: '/v', readOnly: false, propagation: 'bidirectional' as const },
        ];
        await expect(pods.run(['true'], { mounts })).rejects.toThrow('but it is not a shared mount');
      } finally {
        execFileSync('umount', [volume]);
        rmSync(volume, { recursive: true });
      }
    });

    test('divides a line of a log only at 16 KiB', async () => {
      const { id } = await pods.run(['sh', '-c', "printf a; sleep 0.1; printf 'b\\n%020000d\\nend' 0"]);
      await runtime.startContainer(id);
      await pods.ended(id);
      const entries = readFileSync(runtime.logFile(id), 'utf8').trim().split('\n');
      const sizes = entries.map((entry) => entry.split(' ')).map(([, , tag, text]) => `${tag} ${text?.length}`);
      expect(sizes).toEqual(['F 2', 'P 16384', 'F 3616', 'P 3']);
    });

    test('a log that a reader follows can be rotated', async () => {
      const { id } = await pods.run([
        'node',
        '-e',
        'for (let i = 0; i < 120_000; i++) console.log(`${i} ${"x".repeat(60)}`)',
      ]);
      await runtime.startContainer(id);
      const [first = '', ...more] = (await pods.outputOf(id)).trimEnd().split('\n');
      expect([first.split(' ')[0], more.length, more.at(-1)?.split(' ')[0]]).toEqual(['0', 119_999, '119999']);
    });

    test("recovers when the agent's mount helper is killed", async () => {
      const agents = execFileSync('pgrep', ['-f', `syscall-helper.pl ${lab.home}.* ${process.pid}$`], {
        encoding: 'utf8',
      });
      for (const pid of agents.trim().split('\n')) process.kill(Number(pid), 'SIGKILL');
      const { id } = await until(() => pods.run(['true']).catch(() => undefined));
      await runtime.startContainer(id);
      expect(await pods.ended(id)).toMatchObject({ exitCode: 0 });
    });

    test('purging leaves nothing, and can be repeated', async () => {
      const other = new NativeLab(`native-${process.pid}-c`, `${subnet}.${second + 2}`, wanted);
      labs.push(other);
      await other.runtime.ensureLocalImages();
      const config = sandboxOf({ ip: other.nextIp() });
      const sandbox = await other.runtime.runSandbox(config);
      const id = await other.runtime.createContainer(sandbox.id, config, containerOf(image, ['sleep', '3600']));
      await other.runtime.startContainer(id);
      await other.runtime.close();
      const purge = (): Promise<void> =>
        purgeNative({ directory: join(other.home, 'native'), cluster: other.cluster, clock: systemClock });
      await purge();
      await purge();
      expect(readFileSync('/proc/self/mountinfo', 'utf8')).not.toContain(other.home);
      expect(execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' })).not.toContain(other.home);
      expect(execFileSync('ip', ['-o', 'addr'], { encoding: 'utf8' })).not.toContain(`${subnet}.${second + 2}.1/`);
      const groups = ['/sys/fs/cgroup', '/sys/fs/cgroup/memory'].filter((place) => existsSync(place));
      expect(groups.flatMap((place) => readdirSync(place))).not.toContain(`nestor-${other.cluster}`);
    });
  });
}

// Servers use crun, and machines without an OCI runtime use the launcher.
describe.each(ociRuntimes)('with $name', (runtime) => {
  onlyInLongRun(() => describeOciRuntime(runtime), runtime.name === 'runc');
});
