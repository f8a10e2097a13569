import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { dataDirectory, runtimeCandidates, type RuntimeOption } from '#cluster';
import { errorMessage, nodeNameOf, systemClock } from '#machinery';
import { kubeconfig, writeFileAtomically } from '#pki';
import { hostAddresses, readSettings, onStopSignal } from '#process';
import { createLogger } from '#telemetry';
import { UserError } from '#terminal';
import { nodeAgent } from '../../../components';
import { ensureNodeIdentity, type NodeIdentity } from '../../../composition';
import {
  agentEnvironment,
  agentProgram,
  identityDirectory,
  lockWorker,
  runAgent,
  writeWorkerNetwork,
} from '../../../server';
import { checkedRuntime } from '../server/setup/machine-checks';

export interface JoinOptions {
  readonly dataDir: string;
  readonly server: readonly string[];
  readonly token?: string;
  readonly caHash?: string;
  readonly nodeName?: string;
  readonly nodeIp?: string;
  readonly runtime?: RuntimeOption;
  /** `NAME=value`. */
  readonly set: readonly string[];
  readonly identityOnly: boolean;
  readonly backups: boolean;
  readonly logLevel: string;
}

/**
 * Joins this machine to a cluster as a node: obtains the node's certificate with a bootstrap token, and runs the node agent.
 */
export async function joinNode(options: JoinOptions): Promise<void> {
  const nodeName = options.nodeName?.toLowerCase() ?? nodeNameOf(hostname());
  const dataDir = resolve(options.dataDir);
  const program = options.identityOnly ? undefined : agentProgram();
  const settings = await agentSettings(options);
  const others = (process.env['API_SERVERS'] ?? '').split(',').map((url) => url.trim());
  const servers = [...new Set([...options.server, ...others.filter((url) => url !== '')])];
  const stopping = new AbortController();
  const onSignal = (): void => stopping.abort(new UserError('stopped'));
  const removeHandlers = onStopSignal(onSignal);
  const logger = createLogger('nestor', { level: options.logLevel, destination: process.stderr });
  let identity: NodeIdentity | undefined;
  let stopServing: (() => Promise<void>) | undefined;
  let lock: Awaited<ReturnType<typeof lockWorker>>;
  try {
    identity = await ensureNodeIdentity({
      nodeName,
      directory: identityDirectory(dataDir),
      servers,
      ...(options.token === undefined ? {} : { bootstrapToken: options.token }),
      ...(options.caHash === undefined ? {} : { caHash: options.caHash }),
      clock: systemClock,
      random: Math.random,
      logger,
      signal: stopping.signal,
    }).catch((error: unknown) => {
      throw new UserError(errorMessage(error));
    });
    const [server = ''] = options.server;
    const { caPem } = identity;
    const credentials = identity.current();
    await writeFileAtomically(
      join(identityDirectory(dataDir), 'kubelet.conf'),
      kubeconfig({ server, caPem, credentials, name: `system:node:${nodeName}` }),
    );
    const address = options.nodeIp ?? hostAddresses()[0] ?? '127.0.0.1';
    const environment = {
      ...settings,
      ...agentEnvironment({ name: nodeName, address, dataDir, servers }),
    };
    const values =
      program === undefined ? undefined : readSettings(nodeAgent.settings, { ...process.env, ...settings });
    if (values !== undefined) {
      lock = await lockWorker(dataDir);
      if (lock === undefined) throw new UserError(`another nestor node join is running on ${dataDir}`);
      await writeWorkerNetwork(dataDir, { clusterName: values.CLUSTER_NAME, clusterCidr: values.CLUSTER_CIDR.join() });
    }
    if (values !== undefined && options.backups) {
      const { serveVolumes } = await import('../../../server/index.js');
      stopServing = await serveVolumes({
        directory: dataDirectory(dataDir),
        node: { name: nodeName, cluster: values.CLUSTER_NAME, runtime: values.RUNTIME },
        address,
        servers: servers.map((url) => new URL(url).hostname),
        logger,
        signal: stopping.signal,
      });
    }
    console.log(`Node ${nodeName} has joined the cluster at ${server}.`);
    if (program === undefined) {
      console.log(
        Object.entries(environment)
          .map(([key, value]) => `${key}=${value}`)
          .join('\n'),
      );
      return;
    }
    // From here on the agent renews the certificates.
    await identity.stop();
    const code = await runAgent(program, environment, stopping.signal);
    if (code !== 0) throw new UserError(`the node agent ended with exit code ${code}`);
  } finally {
    removeHandlers();
    await stopServing?.();
    await lock?.release();
    await identity?.stop();
  }
}

/** The variables for `--set` and `--runtime`. @throws UserError */
async function agentSettings({ set, runtime, dataDir }: JoinOptions): Promise<Record<string, string>> {
  const variables: Record<string, string> = {};
  for (const text of set) {
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/.exec(text) ?? [];
    if (!Object.hasOwn(nodeAgent.settings, name))
      throw new UserError(`--set ${text} is no setting of the node agent; docs/configuration.md lists them`);
    variables[name] = value;
  }
  try {
    readSettings(nodeAgent.settings, variables);
  } catch (error) {
    throw new UserError(`--set: ${errorMessage(error)}`, { cause: error });
  }
  if (runtime === undefined || (runtime === 'auto' && process.env['RUNTIME'])) return variables;
  // A node keeps the runtime that has its pods.
  const [used, other] = runtimeCandidates(dataDir);
  return { ...variables, RUNTIME: await checkedRuntime(runtime === 'auto' && other === undefined ? used! : runtime) };
}
