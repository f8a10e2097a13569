import { ask } from '../data-directory/control-socket';
import { dataDirectory, ensureDataDirectory, type DataDirectory } from '../data-directory/data-directory';
import { startDetached } from '../up/detach';
import { DiskReserve } from '../data-directory/disk-reserve';
import { describe } from '../up/report';
import { isUnprivileged } from '../rootless/rootless';
import { type RuntimeOption } from '../cluster/runtime-choice';
import { UserError } from '../user-error';

export interface UpOptions {
  readonly dataDir: string;
  readonly port: number;
  readonly runtime: RuntimeOption;
  readonly nodes: number;
  readonly bus?: string;
  /** Path of the scheduler's configuration file. */
  readonly schedulerConfig?: string;
  readonly featureGates?: string;
  readonly enableAdmissionPlugins?: string;
  /** Use IPv6 in addition to IPv4. */
  readonly dualStack: boolean;
  /** Start the log service. */
  readonly logs: boolean;
  /** Create a new cluster with three store members. An existing cluster keeps its store. */
  readonly ha: boolean;
  /** Start the dashboard. */
  readonly dashboard: boolean;
  /** Start the ingress. */
  readonly ingress: boolean;
  readonly ingressHttpPort: number;
  readonly ingressHttpsPort: number;
  /** Run the control plane of a federation, without nodes. */
  readonly federation: boolean;
  /** Further processes that serve the API. */
  readonly gatewayWorkers: number | 'auto';
  readonly detach: boolean;
  readonly logLevel: string;
}

const MAX_SOCKET_PATH_BYTES = 103;

/** Starts a cluster, or prints the status of the one that already runs on the data directory. */
export async function up(options: UpOptions): Promise<void> {
  const directory = dataDirectory(options.dataDir);
  try {
    await startOrReport(directory, options);
  } catch (error) {
    const { explainStartError } = await import('../up/start-error.js');
    throw explainStartError(error, { root: directory.root, port: options.port });
  }
}

async function startOrReport(directory: DataDirectory, options: UpOptions): Promise<void> {
  checkSocketPath(directory);
  await ensureDataDirectory(directory);
  const running = await ask(directory.socket, 'report');
  if (running !== undefined) {
    console.log(
      `A cluster is already running here. It keeps its options; stop it with nestor down to change them.\n\n${describe(running, Date.now())}`,
    );
    return;
  }
  await new DiskReserve(directory.reserveFile).makeRoomToStart();
  if (isUnprivileged()) {
    const { startInNamespace } = await import('../rootless/user-namespace.js');
    await startInNamespace(directory, options);
  }
  if (options.detach) return startDetached(directory, options);
  const { runForeground } = await import('../up/foreground.js');
  await runForeground(directory, options);
}

/** Longer socket paths are truncated without an error, see unix(7). */
function checkSocketPath({ socket, root }: DataDirectory): void {
  if (Buffer.byteLength(socket) <= MAX_SOCKET_PATH_BYTES) return;
  throw new UserError(`the path ${root} is too long: ${socket} must have at most ${MAX_SOCKET_PATH_BYTES} bytes`);
}
