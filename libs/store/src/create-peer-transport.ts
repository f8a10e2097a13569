import { type PeerTransport } from './replication/peer-transport';
import { type PeerTransportOptions } from './connect-options';

/** A transport between members over HTTP. It starts to listen when `start` is called. */
export async function createPeerTransport(options: PeerTransportOptions): Promise<PeerTransport> {
  // A single-member store never needs this module.
  const { HttpPeerTransport } = await import('#store/peers');
  return new HttpPeerTransport(options);
}
