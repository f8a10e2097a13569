import { type OverlayBackend, overlayMtu } from '#network';
import { ignoreMissing } from '#host';
import { type PodNetworkConfig } from '#runtime';
import { type HostFiles, hostFiles } from '../host/host-files';

export interface PodNetworkInput {
  /** Whether the service proxy masquerades traffic that leaves the cluster. If not, the container engine does it. */
  readonly proxyMasquerades: boolean;
  /** Absent: there is no overlay, and pods of other hosts are not reachable. */
  readonly backend?: OverlayBackend;
  /** The address on which other hosts reach this one. */
  readonly localIp: string;
  /** The address of the pods' bridge. */
  readonly gateway?: string;
  readonly files?: HostFiles;
}

/** Options for the pods' network. Without a known MTU of the host's interface, the engine's default applies. */
export async function podNetworkOptions({
  proxyMasquerades,
  backend,
  localIp,
  gateway = '',
  files = hostFiles,
}: PodNetworkInput): Promise<Pick<PodNetworkConfig, 'isMasqueraded' | 'mtu'>> {
  const underlayMtu = backend === undefined ? undefined : await mtuOf(localIp, files);
  const isMasqueraded = !proxyMasquerades;
  if (backend === undefined || underlayMtu === undefined) return { isMasqueraded };
  // A bridge drops frames silently between ports with different MTUs, so it keeps its MTU while it has pods. An empty one is not listed.
  return { isMasqueraded, mtu: (await mtuOf(gateway, files)) ?? overlayMtu(backend, underlayMtu) };
}

async function mtuOf(address: string, files: HostFiles): Promise<number | undefined> {
  const found = (await files.interfaces()).find((one) => one.address === address);
  // The MTU of loopback does not apply to a network.
  if (found === undefined || found.name === 'lo') return undefined;
  // Missing if this is not Linux, or /sys belongs to another network namespace.
  const mtu = Number(await files.read(`/sys/class/net/${found.name}/mtu`).catch(ignoreMissing));
  return Number.isInteger(mtu) && mtu > 0 ? mtu : undefined;
}
