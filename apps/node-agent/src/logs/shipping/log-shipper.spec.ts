import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { inflateRawSync } from 'node:zlib';
import { type Bus, createInProcessBus, withFaults } from '#bus';
import { logReadySubject, type LogRequest, logSubject } from '#bus/log-batches';
import { type ContainerStatus, type RuntimeEvent } from '#runtime';
import { silentLogger } from '#telemetry';
import { FakeClock, pod, settle } from '#testing';
import { stub } from '../../testing/stubs';
import { LogShipper } from './log-shipper';

const time = '2026-12-23T10:00:00.000000000Z';
const web = pod('web').uid('u1').labels({ app: 'web' }).build();
const container = {
  id: 'c1',
  pod: { namespace: 'default', name: 'web', uid: 'u1', attempt: 0 },
  name: 'main',
  state: 'running',
} as ContainerStatus;

/** Stores lines as the log service does, and remembers the position of each log. */
class LogService {
  readonly lines: string[] = [];
  requests = 0;
  private readonly positions = new Map<string, number>();
  /** The next request is stored, but its response is lost. */
  losesResponse = false;

  respond({ batches }: LogRequest): object {
    this.requests++;
    const positions = batches.map(({ source, from, to, data }) => {
      const known = this.positions.get(source.id) ?? from;
      if (from < known || to === from) return known;
      const entries = inflateRawSync(Buffer.from(data, 'base64'));
      expect(entries).toHaveLength(to - from);
      const lines = entries.toString().split('\n').slice(0, -1);
      this.lines.push(...lines.map((line) => line.split(' ').slice(3).join(' ')));
      this.positions.set(source.id, to);
      return to;
    });
    if (!this.losesResponse) return { positions };
    this.losesResponse = false;
    throw new Error('lost');
  }
}

describe('LogShipper', () => {
  const clock = new FakeClock();
  const service = new LogService();
  let root: string;
  let log: string;
  let containers: ContainerStatus[];
  let bus: ReturnType<typeof createInProcessBus>;
  let shipper: LogShipper;
  let notify: ((event: RuntimeEvent) => void) | undefined;

  const create = (options: { bus?: Pick<Bus, 'subscribe' | 'request'>; logBufferBytes?: number } = {}): LogShipper =>
    new LogShipper(
      { nodeName: 'n1', directory: root, logBufferBytes: options.logBufferBytes },
      options.bus ?? bus,
      {
        listContainers: () => Promise.resolve(containers),
        logFile: () => log,
        logs: () => Promise.resolve(),
        watch(listener) {
          notify = listener;
          return () => (notify = undefined);
        },
      },
      clock,
      silentLogger(),
      stub({ current: () => [web] }),
    );
  const write = (...texts: string[]): void => {
    for (const text of texts) appendFileSync(log, `${time} stdout F ${text}\n`);
  };
  const linkedFiles = (): string[] =>
    readdirSync(path.join(root, 'log-shipping/c1')).filter((name) => /^\d+\.log$/.test(name));
  const lastLinked = (): number => statSync(path.join(root, 'log-shipping/c1', linkedFiles().sort().at(-1) ?? '')).ino;
  const serve = () => bus.serve(logSubject(), 'logs', async ({ payload }) => service.respond(payload as LogRequest));
  /** Repeats rounds, since compression and files take real time. */
  const until = async (isDone: () => boolean): Promise<void> => {
    while (!isDone()) {
      await clock.advance(500);
      await settle();
    }
  };

  beforeEach(() => {
    root = mkdtempSync(path.join(tmpdir(), 'nestor-shipping-'));
    log = path.join(root, 'log');
    containers = [container];
    service.lines.splice(0);
    service.requests = 0;
    bus = createInProcessBus({ clock, random: () => 0 });
    shipper = create();
    write('one');
  });
  afterEach(async () => {
    await shipper.onModuleDestroy();
    await bus.close();
    rmSync(root, { recursive: true });
  });

  it('does nothing without a log service', async () => {
    await shipper.onApplicationBootstrap();
    await clock.advance(60_000);
    expect(notify).toBeUndefined();
    expect(existsSync(path.join(root, 'log-shipping'))).toBe(false);
    expect(clock.pending).toBe(0);
  });

  it('finds a log service that has announced itself earlier', async () => {
    serve();
    await shipper.onApplicationBootstrap();
    await until(() => service.lines.length === 1);
  });

  it('sends each line once, although responses are lost and the agent restarts', async () => {
    serve();
    await shipper.onApplicationBootstrap();
    bus.publish(logReadySubject, {});
    await until(() => service.lines.length === 1);
    service.losesResponse = true;
    write('two');
    await until(() => !service.losesResponse);
    await shipper.onModuleDestroy();
    write('three');
    shipper = create();
    await shipper.onApplicationBootstrap();
    await until(() => service.lines.includes('three'));
    write('four');
    await until(() => service.lines.includes('four'));
    expect(service.lines).toEqual(['one', 'two', 'three', 'four']);
  });

  it('repeats a request within seconds if it is lost, or its response', async () => {
    // The second number of each pair is for delays.
    const fates = [1, 0, 0.2, 0, 0.8, 0];
    const lossy = withFaults(bus, { clock, random: () => fates.shift() ?? 1, requestLossRate: 1 });
    shipper = create({ bus: { subscribe: bus.subscribe.bind(bus), request: lossy.request.bind(lossy) } });
    await shipper.onApplicationBootstrap();
    serve();
    bus.publish(logReadySubject, {});
    await until(() => fates.length === 2);
    for (const [index, deadlineMs] of [5_000, 10_000].entries()) {
      await clock.advance(deadlineMs);
      await clock.advance(500);
      while (service.requests <= index) await settle();
    }
    expect(service.lines).toEqual(['one']);
  });

  it('finds the logs of an earlier agent before it collects new ones', async () => {
    serve();
    await shipper.onApplicationBootstrap();
    bus.publish(logReadySubject, {});
    await until(() => service.lines.length === 1);
    await shipper.onModuleDestroy();
    shipper = create();
    let isStarted = false;
    const starting = shipper.onApplicationBootstrap().then(() => (isStarted = true));
    notify = undefined;
    bus.publish(logReadySubject, {});
    while (notify === undefined) await settle();
    expect(isStarted).toBe(true);
    await starting;
  });

  it('finds the log of a container that is removed soon after its start', async () => {
    containers = [];
    serve();
    await shipper.onApplicationBootstrap();
    while (notify === undefined) await settle();
    await clock.advance(500);
    await settle();
    containers = [container];
    notify({ type: 'started', containerId: 'c1', podUid: 'u1' });
    await clock.advance(50);
    while (!existsSync(path.join(root, 'log-shipping/c1')) || linkedFiles().length === 0) await settle();
    rmSync(log);
    containers = [];
    await until(() => service.lines.length === 1);
  });

  it('deletes the oldest rotated files when there is no more space for them', async () => {
    shipper = create({ logBufferBytes: 100 });
    const server = serve();
    await shipper.onApplicationBootstrap();
    bus.publish(logReadySubject, {});
    await until(() => service.lines.length === 1);
    server.close();
    for (const text of ['a', 'b', 'c', 'd']) {
      write(text.repeat(40));
      renameSync(log, `${log}.1`);
      writeFileSync(log, '');
      await until(() => linkedFiles().length > 0 && statSync(log).ino === lastLinked());
    }
    serve();
    await until(() => service.lines.length === 2);
    expect(service.lines).toEqual(['one', 'd'.repeat(40)]);
  });

  it('keeps rotated files, and the files of removed containers, until the service returns', async () => {
    const server = serve();
    await shipper.onApplicationBootstrap();
    bus.publish(logReadySubject, {});
    await until(() => service.lines.length === 1);
    server.close();
    for (const number of [2, 3, 4]) {
      write(`old ${number}`);
      renameSync(log, `${log}.1`);
      writeFileSync(log, '');
      write(`new ${number}`);
      await until(() => linkedFiles().length === number);
    }
    containers = [];
    notify?.({ type: 'removed', containerId: 'c1', podUid: 'u1' });
    rmSync(log);
    rmSync(`${log}.1`);
    serve();
    await until(() => !existsSync(path.join(root, 'log-shipping/c1')));
    expect(service.lines).toEqual(['one', 'old 2', 'new 2', 'old 3', 'new 3', 'old 4', 'new 4']);
  });
});
