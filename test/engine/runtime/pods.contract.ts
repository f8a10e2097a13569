import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import {
  type ContainerConfig,
  type ContainerRuntime,
  type ContainerStatus,
  type LogOptions,
  type SandboxConfig,
} from '#runtime';
import { eventually } from '../../tools/eventually';
import { isLong } from '../../tools/run-settings';
import { Collector, containerOf, sandboxOf } from './container-runtime.contract';

/** Repeats the probe until it resolves with a value. */
export function until<T>(probe: () => Promise<T | undefined>): Promise<T> {
  return eventually(async () => {
    const found = await probe();
    if (found === undefined) throw new Error('the condition is not met');
    return found;
  });
}

/** Runs pods on a runtime, and reads their output. */
export class Pods {
  constructor(
    readonly runtime: ContainerRuntime,
    readonly image: string,
    private readonly nextIp: () => string,
    /** Opens another runtime of the same node, like an agent after a restart. */
    readonly open: () => ContainerRuntime,
  ) {}

  /** Creates a pod with one container, which is not started. */
  async run(
    command: readonly string[],
    container: Partial<ContainerConfig> = {},
    pod: Partial<SandboxConfig> = {},
    by = this.runtime,
  ) {
    const config = sandboxOf(pod.hostNetwork === true ? pod : { ip: this.nextIp(), ...pod });
    const sandbox = await by.runSandbox(config);
    const id = await by.createContainer(sandbox.id, config, containerOf(this.image, command, container));
    return { config, sandbox, id };
  }

  async ended(id: string): Promise<ContainerStatus> {
    await this.outputOf(id);
    return until(async () => {
      const status = await this.runtime.containerStatus(id);
      return status.state === 'exited' ? status : undefined;
    });
  }

  /** The log so far. */
  async logOf(id: string): Promise<string> {
    return this.read(id, false);
  }

  /** The complete log, once the container has exited. */
  async outputOf(id: string): Promise<string> {
    return this.read(id, true);
  }

  private async read(id: string, follow: boolean): Promise<string> {
    const out = new Collector();
    await this.runtime.logs(id, { follow, timestamps: false }, out, out);
    return out.text;
  }
}

/** Tests of runtimes that run real processes, in addition to `describeContainerRuntime`, which simulated ones pass too. */
export function describePods(get: () => Pods): void {
  let pods: Pods;
  let runtime: ContainerRuntime;
  let image: string;
  const run: Pods['run'] = (...how) => pods.run(...how);
  const ended: Pods['ended'] = (id) => pods.ended(id);
  const logOf: Pods['logOf'] = (id) => pods.logOf(id);
  const outputOf: Pods['outputOf'] = (id) => pods.outputOf(id);
  beforeAll(() => {
    pods = get();
    ({ runtime, image } = pods);
  });

  // Docker allows an image 125 layers.
  const generations = isLong ? 130 : 3;
  test(
    'passes written and deleted files from container to container, and keeps nothing after the last',
    async () => {
      const script = `fs.appendFileSync('/starts', 'x'); console.log(fs.statSync('/starts').size, fs.existsSync('/etc/passwd'));
      fs.rmSync('/etc/passwd', { force: true })`;
      const images = new Set<string>();
      let savedFiles: string | undefined;
      for (let generation = 1; generation <= generations; generation++) {
        const { id, sandbox } = await run(['node', '-e', script], { savedFiles });
        await runtime.startContainer(id);
        const status = await ended(id);
        images.add(`${status.image} ${status.imageId}`);
        expect(await logOf(id)).toBe(`${generation} ${generation === 1}\n`);
        savedFiles = generation < generations ? `files-${id.slice(0, 12)}` : undefined;
        if (savedFiles !== undefined) await runtime.savedFiles?.save(id, savedFiles);
        expect(await runtime.savedFiles?.list()).toEqual(savedFiles === undefined ? [] : [savedFiles]);
        await runtime.removeSandbox(sandbox.id);
      }
      expect(images.size).toBe(1);
      expect(await runtime.savedFiles?.list()).toEqual([]);
    },
    generations * 20_000,
  );

  test('does not start a container whose variable has a NUL byte', async () => {
    const { id } = await pods.run(['true'], { env: [{ name: 'V', value: 'abc\0def' }] });
    await expect(runtime.startContainer(id)).rejects.toThrow(/environment variable.*contains? nul/);
  });

  test.each([
    ['does not exist', 'no-such-command', 127, /exec: "no-such-command": executable file not found/],
    ['is a directory', '/etc', 126, /exec: "\/etc": (is a directory|permission denied)/],
  ])('reports a command that %s', async (_, command, exitCode, message) => {
    const { id } = await run([command]);
    await runtime.containerStatus(id);
    await expect(runtime.startContainer(id)).rejects.toMatchObject({
      code: 'start-failed',
      message: expect.stringMatching(message) as string,
    });
    expect((await runtime.listContainers()).find((one) => one.id === id)?.state).toBe('exited');
    expect(await runtime.containerStatus(id)).toMatchObject({
      state: 'exited',
      exitCode,
      reason: 'ContainerCannotRun',
    });
  });

  test("gives a command the OOM score of its container, not the agent's", async () => {
    const { id } = await run(['node', '-e', 'setInterval(Date, 1e6)'], { resources: { oomScoreAdj: 900 } });
    await runtime.startContainer(id);
    const { stdout } = await runtime.execSync(
      id,
      ['node', '-p', "fs.readFileSync('/proc/self/oom_score_adj', 'utf8')"],
      20_000,
    );
    expect(stdout.toString().trim()).toBe('900');
  });

  test('a container that exceeds its memory limit is OOMKilled', async () => {
    // containerd can miss that a container ran out of memory right after its start.
    const script = 'const a = []; setTimeout(() => { for (;;) a.push(Buffer.alloc(1e7, 1)); }, 1000)';
    const { id } = await run(['node', '-e', script], {
      resources: { memoryLimitBytes: 64 * 1024 * 1024 },
    });
    await runtime.startContainer(id);
    expect(await ended(id)).toMatchObject({ exitCode: 137, reason: 'OOMKilled' });
  });

  test('the cgroup of a pod limits its containers until it is raised', async () => {
    const { pod } = sandboxOf({});
    // The delay keeps the OOM kill from racing with the container's start, as in the previous test.
    const script = 'setTimeout(() => console.log(Buffer.alloc(2e8, 1).length), 1000)';
    await runtime.podCgroups?.create(pod.uid, { memoryLimitBytes: 64 * 2 ** 20 });
    const { config, sandbox, id } = await run(['node', '-e', script], {}, { pod });
    await runtime.startContainer(id);
    expect(await ended(id)).toMatchObject({ exitCode: 137 });

    await runtime.podCgroups?.update(pod.uid, { memoryLimitBytes: 512 * 2 ** 20 });
    const next = await runtime.createContainer(
      sandbox.id,
      config,
      containerOf(image, ['node', '-e', script], { attempt: 1 }),
    );
    await runtime.startContainer(next);
    expect(await ended(next)).toMatchObject({ exitCode: 0 });

    await runtime.removeSandbox(sandbox.id);
    await runtime.podCgroups?.remove(pod.uid);
    expect(execFileSync('find', ['/sys/fs/cgroup', '-maxdepth', '3', '-name', `pod${pod.uid}`]).toString()).toBe('');
  });

  test('a long line has one timestamp', async () => {
    const { id } = await run(['node', '-e', 'console.log("x".repeat(50000)); console.log("end")']);
    await runtime.startContainer(id);
    await ended(id);
    const out = new Collector();
    await runtime.logs(id, { follow: false, timestamps: true }, out, out);
    const lines = out.text.trimEnd().split('\n');
    expect(lines).toHaveLength(2);
    expect(lines[0]).toMatch(/^\S{30} x{50000}$/);
    expect(lines[1]).toMatch(/^\S{30} end$/);
  });

  test.each([
    ['without a terminal', false],
    ['with a terminal', true],
  ])('the log has the bytes of long lines with multi-byte characters %s', async (_name, tty) => {
    // The first letter moves all others across the limits at which engines split a line.
    const script = 'console.log("x" + "é€😀".repeat(6000)); console.log("y".repeat(16384)); console.log("end")';
    const { id } = await run(['node', '-e', script], { tty });
    await runtime.startContainer(id);
    await ended(id);
    const read = async (options: Partial<LogOptions>): Promise<string[]> => {
      const out = new Collector();
      await runtime.logs(id, { follow: false, timestamps: false, ...options }, out, out);
      return out.text.replaceAll('\r', '').split('\n');
    };
    const lines = [`x${'é€😀'.repeat(6000)}`, 'y'.repeat(16384), 'end', ''];
    expect(await read({})).toEqual(lines);
    for (const tailLines of [1, 2, 3, 4]) expect(await read({ tailLines })).toEqual(lines.slice(-tailLines - 1));
    const stamped = await read({ timestamps: true, tailLines: 2 });
    expect(stamped.map((line) => line.replace(/^\S{30} /, ''))).toEqual(lines.slice(1));
  });

  test('separates standard output and standard error', async () => {
    const { id } = await run(['sh', '-c', 'echo out; echo err >&2']);
    await runtime.startContainer(id);
    const [out, err] = [new Collector(), new Collector()];
    await runtime.logs(id, { follow: true, timestamps: false }, out, err);
    expect([out.text, err.text]).toEqual(['out\n', 'err\n']);
  });

  test('resizes a terminal', async () => {
    const { id } = await run(['sleep', '60']);
    await runtime.startContainer(id);
    const stdout = new Collector();
    const stdin = new PassThrough();
    async function* sizes() {
      yield { width: 91, height: 17 };
      await until(() => Promise.resolve(stdout.text.includes('ready') || undefined));
      stdin.write('go\n');
    }
    const code = await runtime.exec(id, {
      command: ['sh', '-c', 'echo ready; read x; sleep 0.1; stty size; exit 5'],
      tty: true,
      stdin,
      stdout,
      resize: sizes(),
    });
    expect(code).toBe(5);
    expect(stdout.text).toContain('17 91');
  });

  test('control keys reach the command in a terminal at once', async () => {
    const { id } = await run(['sleep', '60']);
    await runtime.startContainer(id);
    const stdout = new Collector();
    const stdin = new PassThrough();
    const script =
      'process.stdin.setRawMode(true).on("data", ([key]) => console.log(`<${key}>`)).on("data", ([key]) => key === 4 && process.exit(0)); console.log("<0>")';
    const done = runtime.exec(id, { command: ['node', '-e', script], tty: true, stdin, stdout });
    // Ctrl-P and Ctrl-Q, then others. Each has to arrive before the next one is sent.
    const keys = [16, 17, 16, 3, 28, 29, 30, 31, 4];
    for (const [index, key] of keys.entries()) {
      const seen = [0, ...keys.slice(0, index)].map((code) => `<${code}>`);
      await until(() => Promise.resolve(stdout.text.match(/<\d+>/g)?.join() === seen.join() || undefined));
      stdin.write(Buffer.from([key]));
    }
    expect(await done).toBe(0);
  });

  test('mounts an image as a read-only directory', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'nestor-image-'));
    const mount = { hostPath: directory, containerPath: '/image', readOnly: true, propagation: 'private' } as const;
    const { id: imageId } = (await runtime.imageStatus(image))!;
    try {
      await runtime.mountImage(imageId, directory);
      await runtime.mountImage(imageId, directory);
      const { id } = await run(['sh', '-c', 'ls -d /image/bin/sh; touch /image/x || echo kept'], { mounts: [mount] });
      await runtime.startContainer(id);
      expect((await outputOf(id)).split('\n')).toEqual(expect.arrayContaining(['/image/bin/sh', 'kept']));
      await runtime.removeContainer(id);
    } finally {
      await runtime.unmountImage(directory);
      await runtime.unmountImage(directory);
    }
    expect(readdirSync(directory)).toEqual([]);
    rmdirSync(directory);
  });

  test('a timeout kills a command and its child processes, also while the command is starting', async () => {
    const { id } = await run(['sleep', '3600']);
    await runtime.startContainer(id);
    for (const timeoutMs of [1, 3, 10, 30, 100, 300]) {
      const result = await runtime.execSync(id, ['sh', '-c', 'sleep 1234 & sleep 1234'], timeoutMs);
      expect(result.timedOut).toBe(true);
    }
    await until(async () => {
      const { stdout } = await runtime.execSync(id, ['ps'], 5000);
      return !stdout.toString().includes('sleep 1234') || undefined;
    });
  });

  test('truncates the output of a probe at 16 KiB', async () => {
    const { id } = await run(['sleep', '3600']);
    await runtime.startContainer(id);
    const result = await runtime.execSync(id, ['node', '-e', 'process.stdout.write("x".repeat(1e6))'], 10_000);
    expect(result).toMatchObject({ exitCode: 0, timedOut: false });
    expect(result.stdout).toHaveLength(16 * 1024);
  });

  test("stops with the container's signal, unless the caller names another", async () => {
    const script =
      'process.on("SIGUSR1", () => process.exit(11)); process.on("SIGINT", () => process.exit(12)); console.log("up"); setInterval(() => 0, 1e6)';
    for (const [stopSignal, signal, code] of [
      ['SIGUSR1', undefined, 11],
      ['SIGUSR1', 'SIGINT', 12],
    ] as const) {
      const { id } = await run(['node', '-e', script], { stopSignal });
      await runtime.startContainer(id);
      await until(async () => (await logOf(id)).includes('up') || undefined);
      await runtime.stopContainer(id, 10, signal);
      expect(await runtime.containerStatus(id)).toMatchObject({ state: 'exited', exitCode: code });
    }
  });

  test('refuses the address of another pod', async () => {
    const { config, sandbox } = await run(['true']);
    await expect(runtime.runSandbox(sandboxOf({ ip: config.ip }))).rejects.toThrow(/already (in use|allocated)/);
    await runtime.stopSandbox(sandbox.id);
    expect(await runtime.runSandbox(sandboxOf({ ip: config.ip }))).toMatchObject({ ip: config.ip });
  });

  describe('port-forward', () => {
    let sandboxId: string;
    /** Each server greets with the client's address, and repeats the client's data after the client has closed its side. */
    const servers = `
      const { address } = require('os').networkInterfaces().eth0.find(({ family }) => family === 'IPv4');
      ['0.0.0.0', '127.0.0.1', address].forEach((host, index) =>
        require('net').createServer({ allowHalfOpen: true }, (socket) => {
          socket.write(socket.remoteAddress);
          let data = '';
          socket.on('data', (chunk) => (data += chunk)).on('end', () => socket.end(data));
        }).listen(80 + index, host, () => console.log('up')));`;
    const ask = async (port: number, data = '', origin?: 'node'): Promise<string> =>
      text((await runtime.portForward(sandboxId, port, origin)).end(data));

    beforeEach(async () => {
      const { id, sandbox } = await run(['node', '-e', servers]);
      sandboxId = sandbox.id;
      await runtime.startContainer(id);
      await until(async () => (await logOf(id)).split('up').length > 3 || undefined);
    });

    test("connects from the pod's loopback address, and keeps concurrent connections apart", async () => {
      const messages = Array.from({ length: 50 }, (_, index) => ` ${index}`);
      const responses = await Promise.all(messages.map((message, index) => ask(80 + (index % 2), message)));
      expect(responses).toEqual(messages.map((message) => `127.0.0.1${message}`));
      await expect(ask(83)).rejects.toMatchObject({
        code: 'invalid-argument',
        message: expect.stringContaining('ECONNREFUSED 127.0.0.1:83') as string,
      });
    });

    test("connects from the node for the API server's proxy, and to a server that is not on loopback", async () => {
      expect(await ask(80, '', 'node')).toMatch(/^10\..*\.1$/);
      await expect(ask(81, '', 'node')).rejects.toThrow('ECONNREFUSED');
      expect(await ask(82)).toMatch(/^10\..*\.1$/);
    });
  });

  test('applies user, groups, read-only root and mounts', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'nestor-mount-'));
    const { id } = await run(
      [
        'sh',
        '-c',
        'id -u; id -g; id -G; touch /x 2>&1 | grep -q Read-only && echo ro; cat /data/missing/f 2>/dev/null; touch /data/y && echo rw; touch /ro/z || echo kept',
      ],
      {
        security: {
          ...containerOf(image, []).security,
          user: '1234:55',
          supplementalGroups: [77],
          readOnlyRootFilesystem: true,
        },
        mounts: [
          { hostPath: join(directory, 'made'), containerPath: '/data', readOnly: false, propagation: 'private' },
          { hostPath: directory, containerPath: '/ro', readOnly: true, propagation: 'private' },
        ],
      },
    );
    // Only the mounts must keep this user from writing.
    for (const folder of [directory, join(directory, 'made')]) chmodSync(folder, 0o777);
    await runtime.startContainer(id);
    const lines = (await outputOf(id)).split('\n');
    expect(lines).toEqual(expect.arrayContaining(['1234', '55', '55 77', 'ro', 'rw', 'kept']));
    rmSync(directory, { recursive: true });
  });

  test('mounts below a read-only mount are read-only only on request', async () => {
    const isSupported = (await runtime.info()).hasRecursiveReadOnlyMounts === true;
    const hostPath = mkdtempSync(join(tmpdir(), 'nestor-nested-'));
    const nested = join(hostPath, 'nested');
    mkdirSync(nested);
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', nested]);
    try {
      const mount = { hostPath, readOnly: true, propagation: 'private' } as const;
      const script = 'for top in /plain /recursive; do touch $top/nested/f 2>/dev/null && echo rw || echo ro; done';
      const { id } = await run(['sh', '-c', script], {
        mounts: [
          { ...mount, containerPath: '/plain' },
          { ...mount, containerPath: '/recursive', isRecursivelyReadOnly: isSupported },
        ],
      });
      await runtime.startContainer(id);
      expect(await outputOf(id)).toBe(isSupported ? 'rw\nro\n' : 'rw\nrw\n');
    } finally {
      execFileSync('umount', [nested]);
      rmSync(hostPath, { recursive: true });
    }
  });

  test('in a shared process namespace the pause process has pid 1 and reaps orphans', async () => {
    const { id } = await run(
      ['sh', '-c', 'sh -c "sleep 0.1 & exit"; sleep 0.5; ps -o pid,stat,args'],
      {},
      { shareProcessNamespace: true },
    );
    await runtime.startContainer(id);
    const output = await outputOf(id);
    expect(output).toMatch(/^\s*1 \S+\s+\/pause$/m);
    expect(output).not.toMatch(/\sZ/);
  });

  test("a container on the host network has the host's name", async () => {
    const { id, sandbox } = await run(['hostname'], {}, { hostNetwork: true });
    await runtime.startContainer(id);
    expect((await outputOf(id)).trim()).toBe(hostname());
    expect(sandbox).not.toHaveProperty('ip');
  });

  test('a restarted agent finds its sandboxes and containers', async () => {
    const { id, config, sandbox } = await run(['sleep', '3600']);
    await runtime.startContainer(id);
    const next = pods.open();
    try {
      expect(await next.listSandboxes(config.pod.uid)).toMatchObject([
        { id: sandbox.id, pod: config.pod, state: 'ready' },
      ]);
      expect(await next.listContainers(config.pod.uid)).toEqual([await runtime.containerStatus(id)]);
    } finally {
      await next.close();
    }
  });
}
