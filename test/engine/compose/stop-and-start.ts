import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Machine, nameOf } from '../../e2e/main-job';
import { eventually } from '../../tools/eventually';

/** Each service writes its starts and stops into one volume. Without an order, the slow ones would come last. */
const project = `
x-service: &service
  image: nestor.local/node
  volumes: [diary:/diary]
  entrypoint:
    - sh
    - -c
    - |
      trap ': > /tmp/started; echo signal $$0 >> /diary/log; sleep $$2; echo stop $$0 >> /diary/log; exit 0' TERM
      sleep $$1; echo start $$0 >> /diary/log; echo > /tmp/started
      sleep 3600 & wait
  healthcheck: { test: [CMD, sh, -c, test -s /tmp/started], interval: 1s, retries: 30 }
services:
  db: { <<: *service, command: [db, '1', '0'] }
  migrate:
    image: nestor.local/node
    volumes: [diary:/diary]
    entrypoint: [sh, -c, echo migrate >> /diary/log]
    depends_on: { db: { condition: service_healthy } }
  web:
    <<: *service
    command: [web, '0', '2']
    depends_on: { migrate: { condition: service_completed_successfully } }
  unwanted: { <<: *service, command: [unwanted, '0', '0'], restart: always }
  exited: { image: nestor.local/node, entrypoint: [sh, -c, echo exited] }
volumes: { diary: {} }
`;
const SLOW_MS = 240_000;
const stopLines = 'signal web\nstop web\nsignal db\nstop db\n';
const startLines = 'start db\nstart web\n';

/** Tests `nestor stop` and `nestor start` with a Compose project. */
export function describeStopAndStart({ cluster, processes, leftovers }: Machine): void {
  let directory = '';
  let states = '';
  const compose = async (...args: string[]): Promise<string> =>
    (await cluster.nestor('compose', '-p', 'diary', '-f', join(directory, 'compose.yaml'), ...args)).stdout;
  const readDiary = (): Promise<string> => compose('exec', '-T', 'db', 'cat', '/diary/log');
  const readStates = (): Promise<string> =>
    cluster.kubectl('get', 'pods', '-A', '-o', 'jsonpath={..metadata.name} {..phase} {..restartCount} {..ready}');

  /** Kills the cluster's process while `web` shuts down. */
  async function killDuringStop(killsCommand: boolean): Promise<void> {
    const { pid } = cluster;
    const stop = cluster.nestor('stop');
    await eventually(async () => expect(await readDiary()).toContain('signal web'));
    if (killsCommand) stop.child.kill('SIGKILL');
    process.kill(pid, 'SIGKILL');
    if (killsCommand) await expect(stop).rejects.toMatchObject({ signal: 'SIGKILL' });
    else await stop;
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-diary-'));
    chmodSync(directory, 0o755);
    writeFileSync(join(directory, 'compose.yaml'), project);
    await cluster.up();
    await compose('up', '-d');
    await compose('stop', 'unwanted');
    await eventually(async () => expect(await compose('logs', 'exited')).toContain('exited\n'));
    await eventually(async () => expect(await readDiary()).toContain('start web'));
    await cluster.kubectl('wait', '-A', '--for=condition=Ready', 'pod', '-l', 'compose.nestor.dev/service=web');
    states = await readStates();
  }, SLOW_MS);
  beforeEach(() => compose('exec', '-T', 'db', 'sh', '-c', ': > /diary/log'));
  afterAll(async () => {
    const name = nameOf(cluster);
    await cluster.nestor('stop');
    await cluster.purge();
    rmSync(directory, { recursive: true });
    expect(leftovers(name)).toEqual([]);
  }, SLOW_MS);

  it(
    'stops and starts the running services in the order of depends_on, and no others',
    async () => {
      await compose('exec', '-T', 'web', 'sh', '-c', 'echo kept > /outside-volumes');
      await cluster.nestor('stop');
      expect(processes(nameOf(cluster))).toEqual([]);
      await expect(compose('ps')).rejects.toThrow('and its pods are stopped; start them with: nestor start');
      await cluster.nestor('start');
      expect(await readDiary()).toBe(stopLines + startLines);
      expect(await readStates()).toBe(states);
      expect(await compose('logs', 'exited')).toContain('exited\n');
      expect(await compose('exec', '-T', 'web', 'cat', '/outside-volumes')).toBe('kept\n');
    },
    SLOW_MS,
  );

  it(
    'stops the pods that nestor down has left running',
    async () => {
      await cluster.nestor('down');
      await cluster.nestor('stop');
      expect(processes(nameOf(cluster))).toEqual([]);
      await cluster.nestor('start');
      expect(await readDiary()).toBe(stopLines + startLines);
      expect(await readStates()).toBe(states);
    },
    SLOW_MS,
  );

  it(
    "completes a stop when the cluster's process is killed",
    async () => {
      await killDuringStop(false);
      expect(processes(nameOf(cluster))).toEqual([]);
      await cluster.nestor('start');
      expect(await readDiary()).toContain(`stop web\nsignal db\nstop db\n${startLines}`);
      expect(await readStates()).toBe(states);
    },
    SLOW_MS,
  );

  it(
    'starts a service that has exited after the stop was killed',
    async () => {
      await killDuringStop(true);
      await cluster.nestor('start');
      expect(await readDiary()).toMatch(/stop web\nstart web\n$/);
      expect(await readStates()).toBe(states);
    },
    SLOW_MS,
  );
}
