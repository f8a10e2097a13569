import { existsSync } from 'node:fs';
import { findProgram, tryProgram } from '#host';

/** Why this machine cannot run WireGuard, with the remedy. Undefined if it can. */
export async function findWireGuardObstacle(): Promise<string | undefined> {
  if (findProgram('wg') === undefined)
    return 'the overlay wireguard needs the program wg (Debian and Ubuntu: apt-get install wireguard-tools)';
  if (findProgram('wireguard-go') !== undefined && existsSync('/dev/net/tun')) return undefined;
  // The device disappears with its network namespace.
  const { code, stderr } = await tryProgram('unshare', ['--net', 'ip', 'link', 'add', 'probe', 'type', 'wireguard']);
  if (code === 0) return undefined;
  return `the kernel offers no WireGuard (${stderr.trim()}), so the overlay needs /dev/net/tun and wireguard-go (Debian and Ubuntu: apt-get install wireguard-go)`;
}
