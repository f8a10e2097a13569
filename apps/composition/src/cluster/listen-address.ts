import { UserError } from '#machinery';
import { type Relay } from '#runtime';
import { type ClusterOptions } from './cluster-options';

export const anyAddress = '0.0.0.0';
export const loopback = '127.0.0.1';
/** What Nestor's own APIs advertise on a machine that has only loopback. It is reserved for documentation, so no network has it. */
export const standInAddress = '192.0.2.1';

/**
 * The address of the user's machine on which the cluster opens its ports.
 * @throws UserError if loopback is asked for, but pods need the machine's other addresses
 */
export function chooseListenAddress({ config, relay, host }: ClusterOptions, hasRealPods: boolean): string {
  const wanted = host ?? config.options.listenAddress;
  if (relay !== undefined) return wanted ?? loopback;
  if (!hasRealPods) return wanted ?? (process.getuid?.() === 0 ? anyAddress : loopback);
  if (wanted !== loopback) return anyAddress;
  throw new UserError(
    `listenAddress cannot be ${loopback}: this node is on the machine's own network, where pods connect to its other addresses. Use --listen-address ${anyAddress} and a firewall, or run without root.`,
  );
}

/** A relay that opens on `address` the ports that are wanted on all addresses of the node: node ports and host ports. */
export function listeningOn(relay: Relay, address: string): Relay {
  return {
    open: (protocol, at, target) => relay.open(protocol, at.ip === anyAddress ? { ...at, ip: address } : at, target),
  };
}
