import { once } from 'node:events';
import { type Duplex } from 'node:stream';
import { type etcdserverpb } from '#protocols/etcd';
import { StoreError } from '#store';
import { type Call } from './call';
import { type Member } from './member';
import { requestsOf } from './served-method';

/** Renews a lease for each request. A TTL of 0 in the response means that the lease does not exist. */
export async function serveKeepAlive(stream: Duplex, call: Call, member: Member): Promise<void> {
  for await (const { ID } of requestsOf<etcdserverpb.LeaseKeepAliveRequest>(stream)) {
    const ttl = await call
      .caller()
      .store.leaseKeepAlive(ID)
      .catch((error: unknown) => {
        if (error instanceof StoreError && error.code === 'lease-not-found') return 0;
        throw error;
      });
    // Read no further requests until the client has read its responses.
    if (!stream.write({ header: await member.currentHeader(), ID, TTL: BigInt(ttl) })) await once(stream, 'drain');
  }
}
