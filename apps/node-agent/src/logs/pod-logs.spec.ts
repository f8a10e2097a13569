import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type Writable } from 'node:stream';
import { readOptional } from '#host';
import { type ContainerStatus, type LogOptions, type RuntimeEvent } from '#runtime';
import { silentLogger } from '#telemetry';
import { FakeClock, settle } from '#testing';
import { mountsPodLogs, PodLogs } from './pod-logs';

const web = { namespace: 'default', name: 'web', uid: 'u1', attempt: 0 };
const main = { id: 'c1', pod: web, name: 'main', attempt: 0, state: 'running' } as ContainerStatus;
const file = 'pods/default_web_u1/main/0.log';
const time = (second: number): string => `2026-01-01T00:00:0${second}.000000000Z`;

describe('PodLogs', () => {
  let root: string;
  let directory: string;
  let source: string | undefined;
  let containers: ContainerStatus[];
  let lines: string[];
  let logs: PodLogs;
  let notify: (event: RuntimeEvent) => void;
  const clock = new FakeClock();

  const create = (): PodLogs =>
    new PodLogs(
      { directory: root },
      {
        listContainers: () => Promise.resolve(containers),
        logFile: () => source,
        logs(_id: string, { since = 0 }: LogOptions, stdout: Writable) {
          for (const line of lines) if (Date.parse(line.split(' ')[0]!) >= since) stdout.write(`${line}\n`);
          return Promise.resolve();
        },
        watch(listener) {
          notify = listener;
          return () => undefined;
        },
      },
      clock,
      silentLogger(),
    );
  const contentIs = async (expected: string): Promise<void> => {
    const log = path.join(directory, file);
    // As with the kubelet, the file is absent for a moment during a rotation.
    const read = async (): Promise<string> => (await readOptional(log)) ?? '';
    // The time limit of the test ends the loop.
    while ((await read()) !== expected) await settle();
  };

  beforeEach(() => {
    root = mkdtempSync(path.join(tmpdir(), 'nestor-logs-'));
    directory = path.join(root, 'logs');
    source = undefined;
    containers = [main];
    lines = [`${time(1)} one`];
    logs = create();
  });
  afterEach(async () => {
    await logs.onModuleDestroy();
    rmSync(root, { recursive: true });
  });

  it('copies logs, and continues after a restart', async () => {
    logs.setNeeded(true);
    await logs.scan();
    await contentIs(`${time(1)} stdout F one\n`);
    await logs.onModuleDestroy();
    lines.push(`${time(2)} two`);
    logs = create();
    logs.setNeeded(true);
    await logs.scan();
    await contentIs(`${time(1)} stdout F one\n${time(2)} stdout F two\n`);
  });

  it("links the runtime's files, also after their rotation", async () => {
    source = path.join(root, 'log');
    writeFileSync(source, 'old');
    logs.setNeeded(true);
    await logs.scan();
    await contentIs('old');
    renameSync(source, `${source}.1`);
    writeFileSync(source, 'new');
    await clock.advance(1000);
    await contentIs('new');
    const folder = path.join(directory, path.dirname(file));
    const [, rotated = ''] = readdirSync(folder).sort();
    expect(rotated).toMatch(/^0\.log\.\d{8}-\d{6}$/);
    expect(readFileSync(path.join(folder, rotated), 'utf8')).toBe('old');
    expect(statSync(path.join(directory, file)).mode & 0o777).toBe(0o640);
  });

  it.each(['copied', 'linked'])('creates a %s log before the link to it', async (kind) => {
    source = kind === 'linked' ? path.join(root, 'log') : undefined;
    writeFileSync(path.join(root, 'log'), '');
    lines = [];
    const found: boolean[] = [];
    const symlink = jest.spyOn(fs, 'symlink');
    symlink.mockImplementation(async () => void found.push(existsSync(path.join(directory, file))));
    logs.setNeeded(true);
    await logs.scan();
    symlink.mockRestore();
    expect(found).toEqual([true]);
  });

  it('links the logs under the names of their containers', async () => {
    logs.setNeeded(true);
    await logs.scan();
    expect(readlinkSync(path.join(directory, 'containers/web_default_main-c1.log'))).toBe(`/var/log/${file}`);
  });

  it('keeps the log of a removed container for half a minute', async () => {
    logs.setNeeded(true);
    await logs.scan();
    await contentIs(`${time(1)} stdout F one\n`);
    containers = [];
    notify({ type: 'removed', containerId: 'c1', podUid: 'u1' });
    await logs.scan();
    await clock.advance(29_000);
    await logs.scan();
    expect(readdirSync(directory, { recursive: true })).toContain(file);
    await clock.advance(1000);
    await logs.scan();
    expect(readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort()).toEqual(['containers', 'pods']);
  });
});

it.each([
  ['/var/log/pods', true],
  ['/var/log/pods/', true],
  ['/var/log/containers', true],
  ['/var/log', true],
  ['/var/log/nginx', false],
  ['/var', false],
])('knows that %s is a volume with logs: %s', (hostPath, expected) => {
  expect(mountsPodLogs({ spec: { containers: [], volumes: [{ name: 'v', hostPath: { path: hostPath } }] } })).toBe(
    expected,
  );
});
