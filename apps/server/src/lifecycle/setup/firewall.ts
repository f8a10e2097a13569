import { resources } from '#api';
import { asAdministrator, readKnownServers } from '#cluster';
import { errorMessage, unlessAborted, UserError } from '#machinery';
import { canonicalIp, renderFirewall, wireGuard } from '#network';
import { findProgram, tryProgram } from '#host';
import { type Dialog } from '#terminal';
import { readLocalServer } from '../../machine/local-server';

const API_MS = 15_000;

/**
 * The nftables rules for this server. It fails unless it knows all machines, because incomplete rules would cut off the others.
 * @param trust addresses and networks that may reach all ports
 * @param opened more public ports
 */
export async function firewallRules(
  dialog: Dialog,
  dataDir: string,
  trust: readonly string[],
  opened: Parameters<typeof renderFirewall>[0]['publicPorts'],
): Promise<string> {
  const { directory, self, config, plan } = await readLocalServer(dataDir);
  const nodes = await unlessAborted(AbortSignal.timeout(API_MS), () =>
    asAdministrator({ dataDir }, (client) => client.list(resources.nodes)),
  ).catch((cause: unknown) => {
    throw new UserError(`cannot list the machines of the cluster: ${errorMessage(cause)}; run nestor status`, {
      cause,
    });
  });
  const machines = [
    ...readKnownServers(directory, self),
    ...nodes.items.flatMap(({ status }) => status?.addresses ?? []).filter(({ type }) => type === 'InternalIP'),
  ].flatMap(({ address }) => canonicalIp(address) ?? []);
  const { HTTP_PORT = 80, HTTPS_PORT = 443 } = config.environmentOf('ingress');
  const isEncrypted = config.environmentOf('node-agent')['OVERLAY'] === 'wireguard';
  if (!isEncrypted)
    dialog.warn('Note: traffic of pods is not encrypted; nestor server config set overlay=wireguard changes that.');
  const publicPorts = [
    { purpose: 'SSH', protocol: 'tcp', ports: await findSshPorts() },
    { purpose: 'the API', protocol: 'tcp', ports: [config.options.port] },
    ...(config.options.ingress ? [{ purpose: 'the ingress', protocol: 'tcp', ports: [HTTP_PORT, HTTPS_PORT] }] : []),
    ...(isEncrypted ? [{ purpose: 'WireGuard', protocol: 'udp', ports: [wireGuard.port] }] : []),
    ...opened,
  ];
  const clusterCidrs = [plan.clusterCidr, plan.ipv6?.clusterCidr ?? []].flat();
  return renderFirewall({ publicPorts, clusterCidrs, trusted: [...machines, ...trust] });
}

/** Port 22, the port of this session, and the ports that sshd listens on or has in its configuration. */
async function findSshPorts(): Promise<string[]> {
  const search = async (pattern: RegExp, program: string, flags: string): Promise<string[]> => {
    const path = findProgram(program);
    return path === undefined ? [] : ((await tryProgram(path, [flags])).stdout.match(pattern) ?? []);
  };
  return [
    '22',
    ...(process.env['SSH_CONNECTION']?.match(/\d+$/) ?? []),
    ...(await search(/(?<=^listenaddress \S+:)\d+$/gm, 'sshd', '-T')),
    // Listeners on loopback are forwarded ports of SSH sessions.
    ...(await search(/(?<=:)(?<!(?:127\.0\.0\.1|\[::1\]):)\d+(?= .*"(?:sshd|dropbear)")/g, 'ss', '-Hltnp')),
  ];
}
