import { type etcdserverpb } from '#protocols/etcd';
import { type KeyValueStore, type StoreStatus } from '#store';

/** This member, as it appears in response headers. */
export class Member {
  private constructor(
    private readonly store: KeyValueStore,
    private last: StoreStatus,
  ) {}

  static async of(store: KeyValueStore): Promise<Member> {
    return new Member(store, await store.status());
  }

  async status(): Promise<StoreStatus> {
    this.last = await this.store.status();
    return this.last;
  }

  header(revision: number): etcdserverpb.ResponseHeader {
    // The store reports term 0 before its first write. Clients expect at least 1.
    const { clusterId, memberId, term } = this.last;
    return { clusterId, memberId, revision: BigInt(revision), raftTerm: BigInt(Math.max(1, term)) };
  }

  /** For responses that have no revision of their own. */
  async currentHeader(): Promise<etcdserverpb.ResponseHeader> {
    return this.header((await this.status()).revision);
  }
}
