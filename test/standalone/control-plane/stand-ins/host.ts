import { type Clock } from '#machinery';
import { type ContainerRuntime, createFakeRuntime, type FakeRuntime } from '#runtime';
import { type FileSystem } from '../../../../libs/store/src/files';
import { SimulatedFiles } from '../../../../libs/store/src/simulated-files.fixture';
import { type Kernel, Machine, Process, runningProcess, sleep } from '../world/kernel';

/** A machine with a disk and a container engine, which both outlive its processes. */
export class Host extends Machine {
  /** The longest time that a write or a sync takes. */
  diskLatencyMs = 2;
  readonly runtime: FakeRuntime;
  private readonly engine: Process;
  private disk = new SimulatedFiles();

  constructor(kernel: Kernel, name: string, address: string, clockRate: number) {
    super(name, address, clockRate);
    const engine = new Process(kernel, this, 'containers');
    const clock: Clock = {
      now: () => engine.wallTime(),
      monotonic: () => engine.monotonicTime(),
      setTimer(ms, callback) {
        const event = engine.after(ms, callback);
        return { cancel: () => (event.action = undefined) };
      },
    };
    this.engine = engine;
    this.runtime = createFakeRuntime({ clock, random: engine.random.next });
  }

  /** Ends all containers, and loses or tears the writes that were not synced. The caller kills the processes. */
  losePower(): void {
    this.isOn = false;
    this.disk = this.disk.afterPowerFailure(this.engine.random.next);
    this.engine.after(0, async () => {
      for (const { id, state } of await this.runtime.listContainers())
        if (state === 'running') this.runtime.exitContainer(id, 255, false);
      for (const { id } of await this.runtime.listSandboxes()) await this.runtime.stopSandbox(id);
    });
  }

  mountDisk(directory: string): FileSystem {
    const files = this.disk.under(directory, '/store');
    const wait = (): Promise<void> => sleep(Math.random() * this.diskLatencyMs);
    return {
      ...files,
      syncDirectory: (name) => wait().then(() => files.syncDirectory(name)),
      async open(...args) {
        const file = await files.open(...args);
        return {
          ...file,
          write: (data, position) => wait().then(() => file.write(data, position)),
          datasync: () => wait().then(() => file.datasync()),
        };
      },
    };
  }

  /** The engine, as the running process reaches it: results and events take time. */
  connectRuntime(): ContainerRuntime {
    const agent = runningProcess();
    const { runtime } = this;
    const overrides: Partial<ContainerRuntime> = {
      // As on real runtimes, containers survive their agent and need not be resumed.
      resumePod: undefined,
      close: () => Promise.resolve(),
      watch(listener) {
        const stop = runtime.watch((event) => agent.after(1, () => listener(event)));
        agent.cleanUps.add(stop);
        return stop;
      },
    };
    const toAgent = (result: Promise<unknown>): Promise<unknown> =>
      new Promise((resolve) => {
        const respond = (): void => void agent.after(agent.random.between(1, 20), () => resolve(result));
        result.then(respond, respond);
      });
    return new Proxy(runtime, {
      get(_, name): unknown {
        if (name in overrides) return Reflect.get(overrides, name);
        const member: unknown = Reflect.get(runtime, name);
        if (typeof member !== 'function') return member;
        return (...args: unknown[]) => {
          const result: unknown = member.apply(runtime, args);
          return result instanceof Promise ? toAgent(result) : result;
        };
      },
    });
  }
}
