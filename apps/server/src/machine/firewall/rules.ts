import { resources } from '#api';
import { asAdministrator, readKnownServers } from '#cluster';
import { errorMessage, scaleTimeout, unlessAborted, UserError } from '#machinery';
import { canonicalIp, isInCidr, listNodeIps, renderFirewall, wireGuard } from '#network';
import { findProgram, tryProgram } from '#host';
import { createRunCommand } from '#host-network';
import { runWg } from '#host-network/wireguard';
import { type Dialog } from '#terminal';
import { type LocalServer, readLocalServer } from '../local-server';
import { findOverlayPort } from '../overlay-checks';
import { ingressPorts } from '../port-checks';

const LIMIT_MS = scaleTimeout(15_000);

/**
 * The nftables rules for this server. It fails unless it knows all machines, because incomplete rules would cut off the others.
 * @param trust addresses and networks that may reach all ports
 * @param opened more public ports
 */
export async function firewallRules(
  dialog: Dialog,
  dataDir: string,
  trust: readonly string[],
  opened: readonly string[],
): Promise<string> {
  const local = await readLocalServer(dataDir);
  const options = await planFirewall(local, [...(await listMachines(dataDir)), ...trust], opened);
  if (findOverlayPort(local.config) !== wireGuard.port)
    dialog.note('Note: traffic of pods is not encrypted; nestor server config set overlay=wireguard changes that.');
  if (local.config.options.firewall)
    dialog.note('Note: these rules are for workers. Servers load their own, with trustedNetworks and firewallOpen.');
  return `# Load these rules on each server and worker with nft -f. Check the SSH ports first.
# Before a machine joins, load the output of nestor server firewall --trust <its address> on all machines.
${renderFirewall(options)}`;
}

/** The addresses of all nodes. Fails with a UserError. */
export async function listMachines(dataDir: string, signal?: AbortSignal): Promise<string[]> {
  const limit = AbortSignal.any([AbortSignal.timeout(LIMIT_MS), signal ?? []].flat());
  const nodes = await asAdministrator({ dataDir }, (client) =>
    unlessAborted(limit, () => client.list(resources.nodes)),
  ).catch((cause: unknown) => {
    const problem = `cannot list the machines of the cluster: ${errorMessage(cause)}; run nestor status`;
    throw new UserError(problem, { cause });
  });
  return listNodeIps(nodes.items, 'InternalIP');
}

/** Adds the servers, the settings and this machine's SSH ports to the given sources and ports. */
export async function planFirewall(
  { directory, self, config, plan }: LocalServer,
  sources: readonly string[],
  opened: readonly string[] = [],
) {
  const { port, trustedNetworks = [], firewallOpen = [] } = config.options;
  const servers = readKnownServers(directory, self).flatMap(({ address }) => canonicalIp(address) ?? []);
  // Administrators may reach SSH only through a tunnel of their own.
  // A failure of `wg` must not leave the machine without a firewall. Its message has the ports that it has found.
  const devices = findProgram('wg') && (await runWg(createRunCommand(), ['show', 'all', 'listen-port']).catch(String));
  const tunnels: string[] = devices?.match(/(?<=\t)[1-9]\d*$/gm) ?? [];
  if (findOverlayPort(config) === wireGuard.port) tunnels.push(String(wireGuard.port));
  const publicPorts = [
    { purpose: 'SSH', protocol: 'tcp', ports: await findSshPorts() },
    { purpose: 'the API', protocol: 'tcp', ports: [port] },
    { purpose: 'the ingress', protocol: 'tcp', ports: ingressPorts(config) },
    { purpose: 'WireGuard', protocol: 'udp', ports: tunnels },
    ...firewallOpen.map((text) => parsePorts(text, 'firewallOpen')),
    ...opened.map((text) => parsePorts(text, '--open')),
  ].filter(({ ports }) => ports.length > 0);
  const clusterCidrs = [plan.clusterCidr, plan.ipv6?.clusterCidr ?? []].flat();
  // The rule for pods admits workers behind NAT, and only from the tunnel.
  const machines = sources.filter((source) => source.includes('/') || !isInCidr(source, plan.clusterCidr));
  return { publicPorts, clusterCidrs, trusted: [...servers, ...machines, ...trustedNetworks] };
}

/** @throws UserError */
export function parsePorts(text: string, purpose: string) {
  const [, first, last = first, protocol = 'tcp'] = /^([1-9]\d*)(?:-([1-9]\d*))?(?:\/(tcp|udp))?$/.exec(text) ?? [];
  if (!(Number(first) <= Number(last) && Number(last) <= 65_535))
    throw new UserError(`${purpose} ${text} must be a port or a range, such as 30080, 5353/udp or 30000-32767/tcp`);
  return { purpose, protocol, ports: [first === last ? Number(first) : `${first}-${last}`] };
}

async function search(pattern: RegExp, program: string, ...args: string[]): Promise<string[]> {
  const path = findProgram(program);
  return path === undefined ? [] : ((await tryProgram(path, args, { limitMs: LIMIT_MS })).stdout.match(pattern) ?? []);
}

/** Port 22, the port of this session, and the ports that sshd listens on or has in its configuration. */
async function findSshPorts(): Promise<string[]> {
  return [
    '22',
    ...(process.env['SSH_CONNECTION']?.match(/\d+$/) ?? []),
    ...(await search(/(?<=^listenaddress \S+:)\d+$/gm, 'sshd', '-T')),
    // With socket activation, systemd has the listener, and sshd may not know the port.
    ...(await search(/(?<=^\S*[\d\]]:)\d+(?= .*(?:ssh|dropbear))/gm, 'systemctl', 'list-sockets', '--all', '--full')),
    // Listeners on loopback are forwarded ports of SSH sessions.
    ...(await search(/(?<=:)(?<!(?:127\.0\.0\.1|\[::1\]):)\d+(?= .*"(?:sshd|dropbear)")/g, 'ss', '-Hltnp')),
  ];
}
