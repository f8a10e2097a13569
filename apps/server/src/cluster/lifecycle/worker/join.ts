import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type ObjectClient } from '#client';
import {
  asAdministrator,
  dataDirectory,
  hasOnlyVolumes,
  runtimeCandidates,
  type RuntimeOption,
  serverPorts,
} from '#cluster';
import { listNodeUses, readPrivateFile, writeFileAtomically } from '#host';
import { errorMessage, hasReason, pollUntil, scaleTimeout, systemClock, unlessAborted, UserError } from '#machinery';
import { tryConnect } from '#host-network';
import { kubeconfig } from '#pki';
import { hostAddresses, readSettings, onStopSignal, type SettingsTable } from '#process';
import { createLogger } from '#telemetry';
import { type Dialog } from '#terminal';
import { nodeAgent } from '../../../../../components';
import { ensureNodeIdentity, KubeletFiles, type NodeIdentity } from '../../../../../composition';
import { HostCheck } from '../../../machine/host-check';
import { restartInstalled, restartVariable, runChild } from '../../../machine/restart';
import { addUnitExemptions } from '../../../machine/unit-exemptions';
import {
  agentProblems,
  hasRunningAgent,
  parseRegistration,
  registerNode,
  type Registration,
} from '../../worker/node-object';
import { agentProgram, identityDirectory } from '../../worker/node-process';
import { lockWorker, readWorkerNetwork, writeWorkerNetwork } from '../../worker/worker-record';
import { checkedName, checkedRuntime } from '../setup/machine-checks';
import { checkWorkerSystemd, hasWorkerUnit, installWorkerUnit } from '../setup/systemd';
import { checkKubeletMode, kubeletFileProblems } from './kubelet-checks';
import { keepNatTunnel, openFirstNatTunnel, reopenNatTunnel } from './nat-tunnel';

export interface WorkerOptions {
  readonly dataDir: string;
  readonly server: readonly string[];
  readonly token?: string;
  readonly caHash?: string;
  readonly nodeName?: string;
  readonly nodeIp?: string;
  readonly runtime?: RuntimeOption;
  readonly overlay?: string;
  /** `NAME=value`. */
  readonly set: readonly string[];
  readonly nodeLabel: readonly string[];
  readonly nodeTaint: readonly string[];
  readonly behindNat?: boolean;
  readonly kubelet?: boolean;
  readonly systemd: boolean;
  readonly identityOnly: boolean;
  readonly backups: boolean;
  readonly logLevel: string;
}

const REGISTER_MS = scaleTimeout(15_000);
const READY_MS = scaleTimeout(180_000);
const POLL_MS = scaleTimeout(500);

/** Has the `WorkerOptions` of the systemd unit. Later versions read it. */
const optionsFile = (dataDir: string): string => join(identityDirectory(dataDir), 'worker.json');

/**
 * Joins this machine to a cluster as a node: obtains the node's certificate with a bootstrap token, and runs the node agent.
 */
export async function joinWorker(dialog: Dialog, options: WorkerOptions): Promise<void> {
  const stopping = new AbortController();
  const { signal } = stopping;
  const stop = (): void => stopping.abort(new UserError('stopped'));
  const removeHandlers = onStopSignal(stop);
  process.on('disconnect', stop);
  try {
    const restarting = new AbortController();
    await runWorker(dialog, options, AbortSignal.any([signal, restarting.signal]), () => restarting.abort()).catch(
      (error: unknown) => {
        if (!restarting.signal.aborted) throw error;
        dialog.note(`nestor: ${errorMessage(error)}`);
      },
    );
    if (restarting.signal.aborted && !signal.aborted) await restartInstalled(process.argv.slice(2), signal);
  } finally {
    stop();
    removeHandlers();
    process.off('disconnect', stop);
  }
}

/** `nestor node run`, which the systemd unit starts. */
export async function runSavedWorker(dialog: Dialog, { dataDir }: { readonly dataDir: string }): Promise<void> {
  const text = await readPrivateFile(optionsFile(dataDir));
  if (text === undefined) throw new UserError(`${optionsFile(dataDir)} is missing; run nestor node join --systemd`);
  await addUnitExemptions(dialog.note);
  await joinWorker(dialog, { ...(JSON.parse(text) as WorkerOptions), dataDir });
}

/** The agent would wait for the bus without a word. This is only a note, because a cluster that was set up by hand may use another port. */
async function noteBlockedBus(dialog: Dialog, servers: readonly string[]): Promise<void> {
  const hosts = servers.map((url) => new URL(url).hostname.replace(/^\[|]$/g, ''));
  const results = await Promise.all(hosts.map((host) => tryConnect(host, serverPorts.nats, 2_000)));
  if (results.some((result) => result !== 'silent')) return;
  dialog.note(
    `Note: port ${serverPorts.nats}/tcp of ${hosts.join(', ')} does not respond, and the node needs it. ` +
      "Nestor's firewall admits this machine after nestor token create --for <its address>, or with --trust if you load its rules by hand. A machine behind NAT needs the command of nestor token create --behind-nat.",
  );
}

async function runWorker(
  dialog: Dialog,
  options: WorkerOptions,
  signal: AbortSignal,
  restart: () => void,
): Promise<void> {
  const nodeName = checkedName(options.nodeName);
  const dataDir = resolve(options.dataDir);
  const program = options.identityOnly ? undefined : agentProgram();
  const registration = parseRegistration(options.nodeLabel, options.nodeTaint);
  if (options.systemd) checkWorkerSystemd(dataDir);
  const settings = await agentSettings(options);
  checkKubeletMode(options, settings);
  if (options.behindNat && settings['OVERLAY'] !== 'wireguard')
    throw new UserError('--behind-nat needs WireGuard; nestor token create --behind-nat prints the command');
  // A worker that has joined must start whatever it lacks, and reports that in its conditions.
  const isChecked = settings['RUNTIME'] !== undefined || settings['OVERLAY'] === 'wireguard';
  if (isChecked && !options.identityOnly && !process.env[restartVariable]) {
    const { RUNTIME = 'docker', OVERLAY } = { ...process.env, ...settings };
    const check = new HostCheck(dataDir);
    const uses = listNodeUses(options.kubelet ? 'kubelet' : RUNTIME, OVERLAY);
    // With Docker this is only a note, because users in the group `docker` can run containers without root.
    const withoutRoot = {
      problem: 'the network of pods needs root; run the command with sudo',
      isNote: RUNTIME === 'docker',
    };
    if (uses.length > 0 && process.getuid?.() !== 0) check.add(withoutRoot);
    else await check.require(uses);
    await check.installMissingPackages(dialog);
    check.conclude(dialog);
  }
  const earlier = await readWorkerNetwork(dataDir);
  // A restored cluster has a new name. The devices and rules of the old one would stay for ever.
  if (earlier !== undefined && earlier.clusterName !== (settings['CLUSTER_NAME'] ?? earlier.clusterName))
    throw new UserError(`this is a node of another cluster; first run nestor node reset --data-dir ${dataDir}`);
  const others = (process.env['API_SERVERS'] ?? '').split(',').map((url) => url.trim());
  const servers = [...new Set([...options.server, ...others.filter((url) => url !== '')])];
  const [server] = servers;
  if (server === undefined) throw new UserError('--server is missing; nestor token create prints the whole command');
  const logger = createLogger('nestor', { level: options.logLevel, destination: process.stderr });
  const isFirstJoin = !existsSync(join(identityDirectory(dataDir), 'client.pem'));
  let identity: NodeIdentity | undefined;
  let stopServing: (() => Promise<void>) | undefined;
  let lock: Awaited<ReturnType<typeof lockWorker>>;
  try {
    identity = await ensureNodeIdentity({
      nodeName,
      directory: identityDirectory(dataDir),
      servers,
      bootstrapToken: options.token,
      caHash: options.caHash,
      clock: systemClock,
      random: Math.random,
      logger,
      signal,
    }).catch((error: unknown) => {
      throw new UserError(errorMessage(error));
    });
    const access = { caPem: identity.caPem, credentials: identity.current(), name: `system:node:${nodeName}` };
    const useServer = (url: string): Promise<void> =>
      writeFileAtomically(join(identityDirectory(dataDir), 'kubelet.conf'), kubeconfig({ ...access, server: url }));
    await useServer(server);
    const isNew = isFirstJoin && !options.identityOnly;
    const nameProblem = isNew ? await findNameProblem(dataDir, nodeName, servers, useServer) : undefined;
    if (nameProblem !== undefined) {
      await identity.stop();
      for (const file of ['client.pem', 'kubelet.conf']) await rm(join(identityDirectory(dataDir), file));
      throw new UserError(nameProblem);
    }
    if (!options.identityOnly && !options.behindNat) await noteBlockedBus(dialog, servers);
    if (options.nodeLabel.length + options.nodeTaint.length > 0)
      await register(dialog, dataDir, nodeName, registration);
    if (options.systemd) {
      await identity.stop();
      return await installWorker(dialog, { ...options, dataDir, nodeName, server: servers }, settings, signal);
    }
    const values = program ? readSettings(nodeAgent.settings, { ...process.env, ...settings }) : undefined;
    if (values !== undefined) {
      lock = await lockWorker(dataDir);
      if (lock === undefined) throw new UserError(`another nestor node join is running on ${dataDir}`);
      await writeWorkerNetwork(dataDir, { clusterName: values.CLUSTER_NAME, clusterCidr: values.CLUSTER_CIDR.join() });
    }
    let tunnel;
    if (values !== undefined && options.behindNat) {
      const [clusterCidr, ipv6ClusterCidr] = values.CLUSTER_CIDR;
      const network = { cluster: values.CLUSTER_NAME, clusterCidr, ipv6ClusterCidr };
      const worker = { ...network, nodeName, dataDir, servers, registration, logger, signal };
      const marker = join(identityDirectory(dataDir), 'had-nat-tunnel');
      if (existsSync(marker)) tunnel = await reopenNatTunnel(worker);
      else {
        tunnel = await openFirstNatTunnel(worker);
        await writeFileAtomically(marker, '');
      }
      settings['NAT_UPLINK'] = tunnel.uplink;
      keepNatTunnel(worker, tunnel).then(restart, (err: unknown) => logger.debug({ err }, 'the worker stops'));
    }
    const address = tunnel?.address ?? options.nodeIp ?? hostAddresses()[0] ?? '127.0.0.1';
    const environment = {
      ...settings,
      NODE_NAME: nodeName,
      NODE_IP: address,
      DATA_DIR: dataDir,
      API_SERVERS: servers.join(','),
      TLS_CA_FILE: join(identityDirectory(dataDir), 'ca.crt'),
    };
    if (values !== undefined && options.backups) {
      const { serveVolumes } = await import('../../worker/worker-service.js');
      stopServing = await serveVolumes({
        directory: dataDirectory(dataDir),
        node: { name: nodeName, cluster: values.CLUSTER_NAME, runtime: values.RUNTIME },
        address,
        servers: tunnel?.relays ?? servers.map((url) => new URL(url).hostname),
        logger,
        signal,
        restart,
      });
    }
    dialog.say(`Node ${nodeName} has joined the cluster at ${server}.`);
    if (program === undefined) {
      for (const [key, value] of Object.entries(environment)) dialog.say(`${key}=${value}`);
      return;
    }
    // From here on the agent renews the certificates.
    await identity.stop();
    const code = await runChild([program], environment, signal);
    if (code) throw new UserError(`the node agent ended with exit code ${code}`);
  } finally {
    await stopServing?.();
    await lock?.release();
    await identity?.stop();
  }
}

function asNode<T>(dataDir: string, use: (client: ObjectClient) => Promise<T>): Promise<T> {
  return asAdministrator({ dataDir, kubeconfig: join(identityDirectory(dataDir), 'kubelet.conf') }, use);
}

/** Two machines with one name would both run its pods. @param useServer points the node's kubeconfig at a server */
async function findNameProblem(
  dataDir: string,
  name: string,
  servers: readonly string[],
  useServer: (url: string) => Promise<void>,
): Promise<string | undefined> {
  const failures: string[] = [];
  for (const server of servers) {
    await useServer(server);
    const limit = AbortSignal.timeout(REGISTER_MS);
    try {
      const isTaken = await asNode(dataDir, (client) =>
        unlessAborted(limit, () => hasRunningAgent(client, name, limit)),
      );
      return isTaken ? `another machine runs as the node ${name}; choose another name with --node-name` : undefined;
    } catch (error) {
      failures.push(`${server}: ${errorMessage(error)}`);
    }
  }
  return `cannot check whether another machine has the name ${name} (${failures.join('; ')}); run the command again when a server responds`;
}

async function register(dialog: Dialog, dataDir: string, name: string, registration: Registration): Promise<void> {
  try {
    const commands = await asNode(dataDir, (client) =>
      unlessAborted(AbortSignal.timeout(REGISTER_MS), () => registerNode(client, name, registration)),
    );
    for (const command of commands) dialog.note(`Note: labels and taints apply only to a new node; run ${command}`);
  } catch (error) {
    const problem = `cannot register the node with its labels and taints: ${errorMessage(error)}`;
    // A worker that has run before must also start while that server is down.
    if (hasReason(error, 'Forbidden', 'Invalid') || (await readWorkerNetwork(dataDir)) === undefined)
      throw new UserError(problem, { cause: error });
    dialog.note(`Note: ${problem}`);
  }
}

/** Saves the join flags except the bootstrap token, starts the systemd unit, and waits until the node is ready. */
async function installWorker(
  dialog: Dialog,
  options: WorkerOptions & { readonly nodeName: string },
  settings: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<void> {
  const { dataDir, nodeName } = options;
  const lock = await lockWorker(dataDir);
  await lock?.release();
  if (lock === undefined && !hasWorkerUnit(dataDir))
    throw new UserError(`another nestor node join is running on ${dataDir}; stop it first. Pods keep running`);
  // The unit has neither the variables nor the working directory of this shell.
  const set = Object.entries(nodeAgent.settings as SettingsTable).flatMap(([name, { kind }]) => {
    const text = settings[name] ?? process.env[name];
    return text ? `${name}=${kind === 'file' || kind === 'path' ? resolve(text) : text}` : [];
  });
  const omitted = { token: undefined, caHash: undefined, runtime: undefined, overlay: undefined };
  const saved: WorkerOptions = { ...options, ...omitted, set, systemd: false };
  await writeFileAtomically(optionsFile(dataDir), JSON.stringify(saved));
  const installedAt = systemClock.now();
  await installWorkerUnit(dataDir);
  const since = systemClock.now();
  let problem: string | undefined;
  await pollUntil(systemClock, { timeoutMs: READY_MS, intervalMs: POLL_MS, signal }, async () => {
    [problem] = options.kubelet
      ? kubeletFileProblems(dataDir, installedAt)
      : await asNode(dataDir, (client) => agentProblems(client, nodeName, since)).catch((error: unknown) => [
          errorMessage(error),
        ]);
    return problem === undefined;
  });
  if (problem !== undefined)
    throw new UserError(`the worker's unit is installed, but ${problem}; run journalctl -u nestor-worker`);
  dialog.say(
    options.kubelet
      ? `Node ${nodeName} has joined the cluster. Next: start the kubelet with the flags in ${new KubeletFiles(dataDir).flags}`
      : `Node ${nodeName} has joined the cluster, and is ready. The systemd unit nestor-worker runs it.`,
  );
}

/** The variables for `--set`, `--overlay`, `--kubelet` and `--runtime`. Fails with a UserError. */
async function agentSettings(options: WorkerOptions): Promise<Record<string, string>> {
  const { set, overlay, runtime, dataDir, kubelet } = options;
  const variables: Record<string, string> = {};
  for (const text of set) {
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/.exec(text) ?? [];
    if (!Object.hasOwn(nodeAgent.settings, name))
      throw new UserError(`--set ${text} is no setting of the node agent; docs/reference/configuration.md lists them`);
    variables[name] = value;
  }
  try {
    readSettings(nodeAgent.settings, variables);
  } catch (error) {
    throw new UserError(`--set: ${errorMessage(error)}`, { cause: error });
  }
  if (overlay !== undefined) variables['OVERLAY'] = overlay;
  if (kubelet) return { ...variables, EXTERNAL_KUBELET: 'true', RUNTIME: 'native' };
  if (runtime === undefined || (runtime === 'auto' && process.env['RUNTIME'])) return variables;
  // A node keeps the runtime that has its pods.
  return {
    ...variables,
    RUNTIME: await checkedRuntime(runtime === 'auto' ? (findUsedRuntime(dataDir) ?? runtime) : runtime),
  };
}

/** The runtime that has this node's pods. Undefined until an agent has run, and again after `nestor node reset`, which keeps only volumes. */
function findUsedRuntime(dataDir: string): 'docker' | 'native' | undefined {
  const [used] = runtimeCandidates(dataDir);
  return used === 'docker' && hasOnlyVolumes(dataDirectory(dataDir).nodes) ? undefined : used;
}
