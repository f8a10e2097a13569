import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Clock } from '#machinery';
import { withHostMutex } from '#process';
import {
  connectToDocker,
  type ContainerRuntime,
  createDockerRuntime,
  createFakeRuntime,
  createNativeRuntime,
  type DockerRuntime,
  type NativeRuntime,
  type PodNetworkConfig,
  type RootlessNetwork,
  RuntimeError,
} from '#runtime';
import { type Logger } from '#telemetry';
import { type ClusterIdentity } from './cluster-state';
import { type NetworkPlan } from './network-plan';
import { UserError } from '../user-error';

/** The selected container runtime. */
export interface RuntimeChoice {
  readonly name: string;
  /** False if no container runtime was found. The nodes are then NotReady, and the condition has the reason. */
  readonly isAvailable: boolean;
  /** Whether pods run as processes on this machine, with addresses and files. False for simulated pods. */
  readonly hasRealPods: boolean;
  readonly notes: readonly string[];
  /** Creates the built-in images and the pod network. Call it when the API server is ready, and before using the network. */
  prepare(): Promise<void>;
  runtimeFor(nodeName: string): ContainerRuntime;
}

export interface RuntimeContext {
  readonly identity: ClusterIdentity;
  /** The data directory. */
  readonly root: string;
  readonly plan: NetworkPlan;
  readonly pods: Pick<PodNetworkConfig, 'isMasqueraded' | 'mtu'>;
  /** Set if this process runs without root, in a user namespace. */
  readonly rootless?: RootlessNetwork | undefined;
  readonly clock: Clock;
  readonly random: () => number;
  readonly logger: Logger;
  readonly progress: (activity: string) => void;
}

export type RuntimeOption = 'auto' | 'docker' | 'native' | 'fake';

/**
 * Selects the container runtime. `auto` keeps the runtime of an existing cluster. A new cluster uses Docker if it is available,
 * or else the native runtime. If neither is available, the control plane runs without pods.
 * @throws UserError if `docker` or `native` is requested but not available
 */
export async function chooseRuntime(wanted: RuntimeOption, context: RuntimeContext): Promise<RuntimeChoice> {
  if (wanted === 'fake') return fake(context);
  const isRootless = context.rootless !== undefined;
  const candidates =
    wanted !== 'auto' ? [wanted] : isRootless ? (['native'] as const) : runtimeCandidates(context.root);
  const problems: string[] = [];
  for (const name of candidates) {
    try {
      const choice = await (name === 'docker' ? docker(context) : native(context));
      const notes = problems.map((problem) => `using the native runtime, because Docker is not available: ${problem}`);
      return { ...choice, notes: [...notes, ...choice.notes] };
    } catch (error) {
      if (!(error instanceof RuntimeError) || error.code !== 'unavailable') throw error;
      problems.push(error.message);
    }
  }
  const problem = problems.join('; native runtime: ');
  if (wanted === 'docker') throw new UserError(`Docker is not available (${problem}). ${ADVICE}`);
  if (wanted === 'native') throw new UserError(`The native runtime is not available: ${problem}. ${NATIVE_ADVICE}`);
  const runtimeFor = candidates[0] === 'docker' ? dockerRuntimes(context) : nativeRuntimes(context);
  const notes = [`no container runtime was found, so no pod can run: ${problem}. ${ADVICE}`];
  return { name: 'none', isAvailable: false, hasRealPods: false, notes, prepare: nothing, runtimeFor };
}

/** An existing cluster keeps its runtime: if that is down for a while, its pods must not be started again on another one. */
export function runtimeCandidates(root: string): readonly ('docker' | 'native')[] {
  if (existsSync(join(root, 'native'))) return ['native'];
  return existsSync(join(root, 'nodes')) ? ['docker'] : ['docker', 'native'];
}

const ADVICE =
  'Install Docker (Debian: apt-get install docker.io) and start it; the node then becomes ready. To simulate pods instead: nestor up --runtime fake.';
const NATIVE_ADVICE = 'It requires Linux 5.6, perl, nsenter and mount; without root, Linux 5.11 and user namespaces.';

async function docker(context: RuntimeContext): Promise<RuntimeChoice> {
  const connection = connectToDocker();
  try {
    const version = await connection.version();
    const runtimeFor = dockerRuntimes(context);
    const prepare = (): Promise<void> => prepareDocker(context, runtimeFor(''));
    return { name: `docker ${version}`, isAvailable: true, hasRealPods: true, notes: [], prepare, runtimeFor };
  } finally {
    connection.close();
  }
}

/** Loading the Docker client is slow, so this runs after the API server has started. */
async function prepareDocker({ progress }: RuntimeContext, runtime: DockerRuntime): Promise<void> {
  const connection = connectToDocker();
  try {
    await Promise.all([connection.ensureLocalImages(progress), runtime.ensureNetwork()]);
  } finally {
    connection.close();
    await runtime.close();
  }
}

const nothing = (): Promise<void> => Promise.resolve();

async function native(context: RuntimeContext): Promise<RuntimeChoice> {
  const runtimes = nativeRuntimes(context);
  const first = runtimes('setup');
  try {
    await first.ensureNetwork();
    await first.ensureLocalImages(context.progress);
    const program = await first.program();
    const name = context.rootless === undefined ? 'native' : 'native without root';
    const facts = { isAvailable: true, hasRealPods: true, notes: await first.networkNotes() };
    return { ...facts, name: `${name} (${program})`, prepare: nothing, runtimeFor: runtimes };
  } finally {
    await first.close();
  }
}

function fake({ clock, random }: RuntimeContext): RuntimeChoice {
  return {
    name: 'fake',
    isAvailable: true,
    hasRealPods: false,
    notes: ['pods are simulated: nothing runs in them'],
    prepare: nothing,
    runtimeFor: () => createFakeRuntime({ clock, random }),
  };
}

function dockerRuntimes({
  identity,
  root,
  plan,
  pods,
  clock,
  random,
  logger,
}: RuntimeContext): (node: string) => DockerRuntime {
  const { clusterCidr, gateway, ipv6 } = plan;
  const network = { cluster: identity.name, clusterCidr, gateway, ...(ipv6 === undefined ? {} : { ipv6 }), ...pods };
  return (node) => {
    const imageVolumes = { directory: join(root, 'nodes', node, 'image-volumes'), mutex: withHostMutex };
    return createDockerRuntime({ ...network, imageVolumes, node, clock, random, logger });
  };
}

/** All nodes and `nestor image` share the images. Everything else is separate for each node. */
function nativeRuntimes({
  identity,
  root,
  plan,
  pods,
  rootless,
  clock,
  random,
  logger,
}: RuntimeContext): (node: string) => NativeRuntime {
  const { clusterCidr, gateway, ipv6 } = plan;
  const network = { cluster: identity.name, clusterCidr, gateway, ...(ipv6 === undefined ? {} : { ipv6 }), ...pods };
  const images = { directory: join(root, 'images'), mutex: withHostMutex };
  const joined = rootless === undefined ? {} : { rootless };
  return (node) =>
    createNativeRuntime({
      ...network,
      ...joined,
      directory: join(root, 'native', node),
      images,
      node,
      clock,
      random,
      logger,
    });
}
