import { scaleTimeout } from '#machinery';
import { type KeyValueStore, StoreError } from '#store';
import { prefixEnd } from '../../core/cache/keys';

/** The address at which pods reach a gateway. */
export interface GatewayAddress {
  /** IPv4. */
  readonly address: string;
  readonly port: number;
}

/** Same prefix as upstream's. */
const prefix = '/registry/masterleases/';
/** Upstream's `DefaultEndpointReconcilerTTL`: a killed gateway remains an endpoint for this time. */
const ttlSeconds = scaleTimeout(15);

/**
 * Tracks the live gateways (upstream's lease endpoint reconciler). Each keeps a key with its address under a lease of
 * the store. Keys contain the port too, since several gateways may run on one machine.
 */
export class LiveGateways {
  private lease: bigint | undefined;
  /** Differs from `lease` until the key has been written. */
  private leaseOfKey: bigint | undefined;

  constructor(
    private readonly store: KeyValueStore,
    /** Undefined if pods cannot reach this gateway; it is not listed then. */
    private readonly own: GatewayAddress | undefined,
  ) {}

  /** Keeps this gateway listed for another `ttlSeconds`. Rejects with `StoreError`. */
  async renew(): Promise<void> {
    if (this.own === undefined) return;
    if (this.lease === undefined || !(await this.keepAlive(this.lease)))
      this.lease = (await this.store.leaseGrant(ttlSeconds)).id;
    const { lease } = this;
    if (this.leaseOfKey === lease) return;
    const { address, port } = this.own;
    await this.store.put({ key: `${prefix}${address}:${port}`, value: Buffer.from(address), lease });
    this.leaseOfKey = lease;
  }

  /** The live gateways, ordered by port, then address. */
  async list(): Promise<readonly GatewayAddress[]> {
    const { kvs } = await this.store.range({ key: prefix, rangeEnd: prefixEnd(prefix) });
    return kvs
      .map(({ key }) => {
        const [address = '', port = ''] = key.slice(prefix.length).split(':');
        return { address, port: Number(port) };
      })
      .sort((a, b) => a.port - b.port || (a.address < b.address ? -1 : 1));
  }

  /** Removes this gateway from the list. */
  async leave(): Promise<void> {
    const { lease } = this;
    this.lease = undefined;
    if (lease !== undefined) await this.store.leaseRevoke(lease);
  }

  /** Returns false if the lease has expired. */
  private async keepAlive(lease: bigint): Promise<boolean> {
    try {
      return (await this.store.leaseKeepAlive(lease)) > 0;
    } catch (error) {
      if (error instanceof StoreError && error.code === 'lease-not-found') return false;
      throw error;
    }
  }
}
