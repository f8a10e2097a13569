import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { kubectlPath } from '../../tools/kubernetes-clients';

const run = promisify(execFile);
const root = join(__dirname, '../../..');
const simulation = `--require=${JSON.stringify(join(__dirname, 'simulated-system.cjs'))}`;

interface Summary {
  readonly server: string;
  readonly pid: number;
}

let home: string;
let env: NodeJS.ProcessEnv;

function useSystem(system?: 'darwin' | 'win32'): void {
  home = mkdtempSync(join(tmpdir(), 'nestor-user-'));
  env = { PATH: '', HOME: home, TEMP: home, ...(system && { SIMULATED_SYSTEM: system, NODE_OPTIONS: simulation }) };
}

const nestor = async (...args: string[]): Promise<string> =>
  (await run(process.execPath, [join(root, 'bin/nestor'), ...args], { env })).stdout;
const up = async (...args: string[]): Promise<Summary> =>
  JSON.parse(await nestor('up', '--detach', '--runtime', 'fake', '-o', 'json', ...args)) as Summary;
const kubectl = async (args: string[], more = {}): Promise<string> =>
  (await run(await kubectlPath('v36'), args, { env: { HOME: home, ...more } })).stdout;

afterEach(async () => {
  for (const name of (await nestor('list', '-o', 'name')).split('\n').filter(Boolean))
    await nestor('down', '--purge', '--name', name);
  rmSync(home, { recursive: true, force: true });
});

it('runs clusters side by side, each with a context and a port that it keeps', async () => {
  useSystem();
  const [, dev] = await Promise.all([up('--port', '0'), up('--name', 'dev', '--nodes', '2')]);
  expect(await kubectl(['get', 'nodes', '-o', 'name', '--context', 'nestor'])).toMatch(/^(node\/.*\n){1}$/);
  expect(await kubectl(['get', 'nodes', '-o', 'name', '--context', 'nestor-dev'])).toMatch(/^(node\/.*\n){2}$/);

  await kubectl(['config', 'use-context', 'nestor-dev']);
  const notesOf = async (...args: string[]) =>
    (await run(process.execPath, [join(root, 'bin/nestor'), ...args], { env })).stderr;
  expect(await notesOf('status')).toContain(`the cluster in ${home}/.nestor. kubectl's current context is nestor-dev`);
  expect(await notesOf('status', '--context', 'nestor')).toBe('');
  await nestor('user', 'add', 'ann', '--role', 'view', '--context', 'nestor-dev');
  expect(await nestor('user', 'list')).not.toContain('ann');
  // The same address with another CA is not known to be the local cluster.
  await kubectl(['config', 'set-cluster', 'far', '--server', dev.server, '--insecure-skip-tls-verify']);
  await kubectl(['config', 'set-context', 'far', '--cluster', 'far', '--user', 'nestor-dev']);
  await expect(nestor('down', '--purge', '--context', 'far')).rejects.toThrow('not for a cluster on this machine');
  await expect(nestor('down', '--context', 'nestor', '--name', 'dev')).rejects.toThrow('give only one');
  expect(await nestor('user', 'list', '--context', 'far')).toContain('ann');
  await kubectl(['config', 'delete-context', 'far']);

  await nestor('down', '--context', 'nestor-dev');
  expect(JSON.parse(await nestor('list', '-o', 'json'))).toMatchObject([
    { name: 'default', status: 'ready', context: 'nestor' },
    { name: 'dev', status: 'stopped' },
  ]);
  // kubectl rewrites the whole file.
  await kubectl(['config', 'rename-context', 'nestor-dev', 'mine']);
  await nestor('down', '--purge');
  const output = await nestor('up', '--detach', '--name', 'dev');
  expect(output).toContain(`API server  ${dev.server}\n`);
  expect(output).toContain('kubectl is not on your PATH');
  expect(await kubectl(['config', 'current-context'])).toBe('mine\n');

  await nestor('down', '--purge', '--name', 'dev');
  expect(readFileSync(join(home, '.kube/config'), 'utf8')).not.toContain('nestor');
});

it('runs pods and exec on a simulated Windows, without a warning', async () => {
  useSystem('win32');
  await up('--port', '0');
  await kubectl(['apply', '-f', join(root, 'examples/hello')]);
  await kubectl(['rollout', 'status', 'deployment/hello']);
  for (const KUBECTL_REMOTE_COMMAND_WEBSOCKETS of ['true', 'false'])
    expect(await kubectl(['exec', 'deploy/hello', '--', 'echo', 'hi'], { KUBECTL_REMOTE_COMMAND_WEBSOCKETS })).toBe(
      'hi\n',
    );
  expect(readFileSync(join(home, '.nestor/nestor.out'), 'utf8')).not.toContain('Warning');

  // The control port ignores a request without the token.
  const socket = connect(Number.parseInt(readFileSync(join(home, '.nestor/nestor.sock'), 'utf8')), '127.0.0.1');
  await once(socket, 'connect');
  socket.write('stop\n');
  expect(await text(socket)).toBe('');
  expect(await nestor('status')).toContain('Cluster     ready');

  const script = "require('nestor/testing').Cluster.start().then((cluster) => cluster.stop())";
  expect(await run(process.execPath, ['-e', script], { env, cwd: root })).toEqual({ stdout: '', stderr: '' });
});

it('starts one process on a simulated macOS, although the ID in an old lock has been reused', async () => {
  useSystem('darwin');
  // Not `home` itself: that is the temporary directory, in which each process leaves a file while it waits for a mutex.
  const data = (env['NESTOR_HOME'] = mkdtempSync(join(home, 'data-')));
  env['KUBECONFIG'] = '/dev/null';
  const lock = join(data, 'nestor.lock');
  writeFileSync(lock, JSON.stringify({ pid: process.pid, startedAt: '' }));
  utimesSync(lock, 0, 0);
  const [first, second] = await Promise.all([up('--port', '0'), up('--port', '0')]);
  expect(second.pid).toBe(first.pid);
});
