import { resources } from '#api';
import { asAdministrator, readKnownServers } from '#cluster';
import { errorMessage, unlessAborted, UserError } from '#machinery';
import { canonicalIp, parseBlock, renderFirewall, wireGuard } from '#network';
import { findProgram, tryProgram } from '#host';
import { readLocalServer } from '../../../server';

interface FirewallOptions {
  readonly dataDir: string;
  readonly trust?: readonly string[];
  readonly open?: readonly string[];
}

const API_MS = 15_000;

/** `nestor server firewall`. It prints nothing unless it knows all machines, because incomplete rules would cut off the others. */
export async function printFirewall({ dataDir, trust = [], open = [] }: FirewallOptions): Promise<void> {
  const invalid = trust.find((text) => (canonicalIp(text) ?? parseBlock(text)) === undefined);
  if (invalid !== undefined)
    throw new UserError(`--trust ${invalid} is neither an IP address nor a network such as 10.0.0.0/24`);
  const opened = open.map(parsePorts);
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
    console.error('Note: traffic of pods is not encrypted; nestor server config set overlay=wireguard changes that.');
  const publicPorts = [
    { purpose: 'SSH', protocol: 'tcp', ports: await findSshPorts() },
    { purpose: 'the API', protocol: 'tcp', ports: [config.options.port] },
    ...(config.options.ingress ? [{ purpose: 'the ingress', protocol: 'tcp', ports: [HTTP_PORT, HTTPS_PORT] }] : []),
    ...(isEncrypted ? [{ purpose: 'WireGuard', protocol: 'udp', ports: [wireGuard.port] }] : []),
    ...opened,
  ];
  const clusterCidrs = [plan.clusterCidr, plan.ipv6?.clusterCidr ?? []].flat();
  console.log(renderFirewall({ publicPorts, clusterCidrs, trusted: [...machines, ...trust] }));
}

function parsePorts(text: string) {
  const [, first, last = first, protocol = 'tcp'] = /^([1-9]\d*)(?:-([1-9]\d*))?(?:\/(tcp|udp))?$/.exec(text) ?? [];
  if (!(Number(first) <= Number(last) && Number(last) <= 65_535))
    throw new UserError(`--open ${text} must be a port or a range, such as 30080, 5353/udp or 30000-32767/tcp`);
  return { purpose: '--open', protocol, ports: [first === last ? Number(first) : `${first}-${last}`] };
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
