import { createInProcessBus } from '#bus';
import { type ClosableObjectClient } from '#client';
import { type ClusterPki } from '#cluster';
import { ClientFactory, SettingsError, users } from '#process';
import { type KeyValueStore } from '#store';
import { silentLogger } from '#telemetry';
import { electedComponents } from '../../components';
import {
  ClusterConfig,
  ineffectiveValues,
  labelOf,
  readValues,
  type RunningCluster,
  startCluster,
} from '../../composition';
import { Changes } from './changes';
import { type HostOptions } from './contract';
import { EventFilter } from './event-filter';
import { Leadership } from './leadership';
import { Quiescence } from './quiescence';
import { SimulatedNodes } from './simulated-nodes';
import { stateInMemory } from './state-in-memory';
import { TestClock } from './test-clock';

/** If a stop takes longer in real time, it waits for the cluster's clock, which is then advanced in steps of `HURRY_STEP_MS`. */
const HURRY_AFTER_MS = 200;
const HURRY_STEP_MS = 10_000;
/** Longer than node agents collect statuses before they write them. */
const REST_STEP_MS = 10;
const MAX_REST_STEPS = 50;

export interface ClusterInMemory {
  readonly cluster: RunningCluster;
  readonly clock: TestClock;
  readonly quiescence: Quiescence;
  readonly client: ClosableObjectClient;
  readonly store: KeyValueStore;
  readonly changes: Changes;
  readonly pki: ClusterPki;
  readonly nodes: SimulatedNodes;
  readonly leadership: Leadership;
  readonly eventFilter: EventFilter;
  readonly closeBus: () => Promise<void>;
}

/** Starts a cluster with simulated pods in this process. Writes nothing to disk. The caller ends it with `stopInMemory`. */
export async function startInMemory({ nodes: count, without = [], ...given }: HostOptions): Promise<ClusterInMemory> {
  checkControllers(without);
  const config = configOf(given, without);
  const { NODE_NAME: first } = config.settingsOf('node-agent') as { readonly NODE_NAME?: string };
  const nameOf = (index: number): string =>
    first === undefined ? `node-${index + 1}` : index === 0 ? first : `${first}-${index}`;
  const clock = new TestClock();
  const logger = silentLogger();
  const nodes = new SimulatedNodes(clock);
  const leadership = new Leadership();
  let cluster: RunningCluster | undefined;
  let stored!: Pick<ClusterInMemory, 'store' | 'changes'>;
  let pki!: ClusterPki;
  const quiescence = new Quiescence({ isIdle: () => cluster?.isIdle() ?? true, now: () => performance.now() });
  const own = createInProcessBus({ clock, random: Math.random, logger });
  const eventFilter = new EventFilter();
  const bus = eventFilter.wrap(quiescence.watch(own));
  const onStore = (store: KeyValueStore): void => {
    stored = { store, changes: new Changes(store, () => quiescence.moved()) };
  };
  try {
    cluster = await startCluster({
      state: stateInMemory(onStore, (served) => (pki = served)),
      host: '127.0.0.1',
      config,
      nodeNames: Array.from({ length: count }, (_, index) => nameOf(index)),
      runtimeFor: (node) => nodes.createRuntime(node),
      elector: () => leadership.createElector(),
      without,
      clock,
      bus,
      logger,
      progress: () => undefined,
      signal: new AbortController().signal,
    });
  } catch (error) {
    await own.close();
    throw error;
  }
  nodes.adopt(cluster);
  const client = new ClientFactory({ bus, clock, random: Math.random }).as(users.addons, 'nestor-testing');
  const closeBus = (): Promise<void> => own.close();
  return { ...stored, cluster, clock, quiescence, client, pki, nodes, leadership, eventFilter, closeBus };
}

export async function stopInMemory(parts: ClusterInMemory): Promise<void> {
  const { cluster, nodes, changes, closeBus } = parts;
  await hurried(
    parts,
    nodes.close().finally(() => cluster.stop()),
  );
  changes.stop();
  await closeBus();
}

/** Resolves when neither the cluster nor a client in this process has more to write at once. Advances the clock by moments. */
export async function comeToRest({ clock, quiescence, changes }: ClusterInMemory): Promise<void> {
  for (let step = 0, seen = -1; step < MAX_REST_STEPS && changes.revision !== seen; step++) {
    seen = changes.revision;
    await clock.advance(REST_STEP_MS, () => quiescence.settleWithClients(), 'each millisecond');
  }
}

/** Advances the clock while a stop waits for it, for example for a container that starts slowly or for a drain's time limit. */
export async function hurried({ clock, quiescence }: ClusterInMemory, stop: Promise<unknown>): Promise<void> {
  let isOver = false;
  const hurry = async (): Promise<void> => {
    while (!isOver) await clock.advance(HURRY_STEP_MS, () => quiescence.settle());
  };
  const patience = setTimeout(() => void hurry(), HURRY_AFTER_MS);
  try {
    await stop;
  } finally {
    isOver = true;
    clearTimeout(patience);
  }
}

const partsOfResourceController = ['disruption-controller', 'pod-garbage-collector'];

function checkControllers(without: readonly string[]): void {
  // A cluster is not ready without the ServiceAccounts that this one creates.
  const optional = electedComponents()
    .map(({ name }) => name)
    .filter((name) => name !== 'resource-controller')
    .concat(partsOfResourceController);
  if (Array.isArray(without) && without.every((name: string) => optional.includes(name))) return;
  throw new TypeError(`without takes a list with some of ${optional.join(', ')}, not ${JSON.stringify(without)}`);
}

/** @throws SettingsError if a setting is invalid, or has no effect in such a cluster */
function configOf(given: object, without: readonly string[]): ClusterConfig {
  const values = readValues(given, { directory: process.cwd(), sourceOf: () => 'Cluster.start' });
  const workers = 'components.gateway.GATEWAY_WORKERS';
  const disabled = without.filter((name) => partsOfResourceController.includes(name)).join();
  const fixed = {
    runtime: 'fake',
    port: 0,
    [workers]: values.get(workers)?.text ?? 0,
    ...(disabled && { 'components.resource-controller.DISABLED_CONTROLLERS': disabled }),
  };
  const config = new ClusterConfig(values).with(fixed, 'nestor/testing');
  const absent = [...values.values()].filter(({ key }) =>
    ['logs', 'dashboard', 'ingress', 'federation'].includes(key.component ?? ''),
  );
  const problems =
    absent.length > 0
      ? absent.map((value) => `${labelOf(value)} has no effect in a test cluster`)
      : ineffectiveValues(config);
  if (problems.length > 0) throw new SettingsError(problems);
  return config;
}
