import { existsSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import {
  checkSocketPath,
  hasOnlyVolumes,
  inspectDirectory,
  type NetworkPlan,
  type RuntimeOption,
  type ServerDirectory,
  type ServerIdentity,
  someOf,
} from '#cluster';
import { findFirewallObstacles } from '#host-network';
import { isDns1123Subdomain, nodeNameOf, UserError } from '#machinery';
import { blocksOverlap, requireIpv4Block, wireGuard } from '#network';
import { findProgram } from '#host';
import { connectToDocker, RuntimeError } from '#runtime';
import { type Dialog } from '#terminal';
import { type ClusterConfig, listServerUses } from '../../../../../composition';
import { HostCheck } from '../../../machine/host-check';
import { checkOverlay } from '../../../machine/overlay-checks';
import { checkUdpPort, ingressPorts, withServerPorts } from '../../../machine/port-checks';
import { hasExternalDatabase } from '../../../machine/processes/optional-services';
import { checkPool } from '../../../volumes/pool/pool-files';
import { checkSystemd } from './systemd';

// These checks only read, except that they may install packages for a user of `--ssh`.
// Each throws a UserError with the cause and the next step, or adds them to a HostCheck.

/**
 * Begins with what every server needs, whatever its cluster. The caller concludes the check.
 * @param packagesFollow as for `HostCheck`
 */
export async function beginCheck(
  directory: ServerDirectory,
  isForeground: boolean,
  packagesFollow = false,
): Promise<HostCheck> {
  if (process.platform !== 'linux')
    throw new UserError('a server needs Linux; nestor up runs a cluster on this system');
  if (process.getuid?.() !== 0) throw new UserError('a server needs root; run the command with sudo');
  checkSocketPath(directory);
  const check = new HostCheck(directory.root, packagesFollow);
  await check.require(['servers']);
  if (!isForeground) await check.attempt(() => checkSystemd(directory));
  return check;
}

/**
 * Adds what a server needs for these settings, and resolves with its runtime.
 * @param plan absent if the cluster's ranges have failed their own check
 */
export async function checkForSettings(
  dialog: Dialog,
  check: HostCheck,
  directory: ServerDirectory,
  config: ClusterConfig,
  plan: NetworkPlan | undefined,
  wanted = config.options.runtime,
): Promise<ServerIdentity['runtime']> {
  const collect = () => collectFindings(check, directory, config, plan, wanted);
  const runtime = await collect();
  return (await check.installMissingPackages(dialog)) ? collect() : runtime;
}

async function collectFindings(
  check: HostCheck,
  directory: ServerDirectory,
  config: ClusterConfig,
  plan: NetworkPlan | undefined,
  wanted: RuntimeOption,
): Promise<ServerIdentity['runtime']> {
  const runtime = (await check.attempt(() => checkedRuntime(wanted))) ?? 'docker';
  const uses = listServerUses(config, runtime);
  // Only these are for everyone. A join tries the ports between the servers.
  const ports = [config.options.port, ...ingressPorts(config)].map((port) => `${port}/tcp`);
  if (uses.includes('WireGuard')) ports.push(`${wireGuard.port}/udp`);
  const firewall = { ports, podCidrs: plan ? [plan.clusterCidr] : [] };
  const [obstacles] = await Promise.all([
    findFirewallObstacles(firewall).catch(({ message }: Error) => [`cannot read the firewall: ${message}`]),
    check.require(uses),
  ]);
  check.add(...obstacles.map((problem) => ({ problem, isNote: true })));
  await check.attempt(() => checkOverlay(config));
  await check.attempt(() => checkPool(directory, config.options.replicatedVolumes));
  if (!existsSync(directory.serverFile)) await check.attempt(() => withServerPorts(config, () => Promise.resolve()));
  if (!existsSync(directory.clusterFile) && uses.includes('WireGuard'))
    await check.attempt(() => checkUdpPort(wireGuard.port));
  const enabled = (['logs', 'dashboard'] as const).filter(
    (name) => config.options[name] || config.options.dashboardDomain,
  );
  if (enabled.some((name) => !hasExternalDatabase(config, name))) {
    const { findPrograms } = await import('#postgres');
    await findPrograms(undefined, undefined).catch(({ message }: Error) =>
      check.add({ problem: message, package: 'postgresql', isNote: true }),
    );
  }
  return runtime;
}

/** Allows volumes that were kept or moved here, and the temporary file of a killed command. */
export async function checkEmptyDirectory({ root, nodes }: ServerDirectory): Promise<void> {
  const { isDataDirectory, own, foreign } = await inspectDirectory(root);
  const allowed = ['cluster.yaml', ...(hasOnlyVolumes(nodes) ? ['nodes'] : [])];
  const used = isDataDirectory ? own.filter((name) => !allowed.includes(name) && !name.endsWith('.tmp')) : foreign;
  if (used.length > 0) throw new UserError(`${root} is not empty (${someOf(used)}); choose another --data-dir`);
}

export function checkedName(given: string | undefined): string {
  const name = given?.toLowerCase() ?? nodeNameOf(hostname());
  const [problem] = isDns1123Subdomain(name);
  if (problem !== undefined) throw new UserError(`${name} cannot be the name of a node: ${problem}`);
  return name;
}

/** `auto` prefers crun and runc, which need no daemon, to Docker, and Docker to Nestor's own launcher. */
export async function checkedRuntime(wanted: RuntimeOption): Promise<ServerIdentity['runtime']> {
  if (wanted === 'fake') return wanted;
  if (wanted === 'native' || (wanted === 'auto' && (findProgram('crun') ?? findProgram('runc')))) return 'native';
  const docker = connectToDocker();
  try {
    await docker.version();
    return 'docker';
  } catch (error) {
    if (!(error instanceof RuntimeError) || error.code !== 'unavailable') throw error;
    if (wanted === 'auto') return 'native';
    throw new UserError(`Docker is not available (${error.message}); start it, or use --runtime native`);
  } finally {
    docker.close();
  }
}

/** @param routeTable the content of /proc/net/route */
export function checkNetworks(
  { clusterCidr, serviceCidr }: Pick<NetworkPlan, 'clusterCidr' | 'serviceCidr'>,
  advice: string,
  routeTable = readFileSync('/proc/net/route', 'utf8'),
): void {
  for (const row of routeTable.trim().split('\n').slice(1)) {
    const [device, destination = '', , , , , , mask = ''] = row.split(/\s+/);
    const prefix = Number.parseInt(mask, 16).toString(2).replaceAll('0', '').length;
    // Default routes, and the halves of one that VPNs add, are no networks.
    if (prefix < 8) continue;
    const network = `${[...Buffer.from(destination, 'hex')].reverse().join('.')}/${prefix}`;
    for (const [owner, range] of Object.entries({ pods: clusterCidr, Services: serviceCidr })) {
      if (!blocksOverlap(requireIpv4Block(network), requireIpv4Block(range))) continue;
      throw new UserError(
        `the network ${network} on ${device} overlaps with ${range}, the range of ${owner}; ${advice}`,
      );
    }
  }
}
