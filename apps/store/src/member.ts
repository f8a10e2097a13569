import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { type etcdserverpb } from '#protocols/etcd';
import { type StoreStatus } from '#store';
import { DEPENDENCIES, type StoreServerDependencies } from './config';

/** This member, as it appears in response headers. */
@Injectable()
export class Member implements OnModuleInit {
  /** The URL at which clients reach this member; '' before it listens. */
  clientUrl = '';
  private last!: StoreStatus;

  constructor(@Inject(DEPENDENCIES) private readonly dependencies: Pick<StoreServerDependencies, 'store'>) {}

  async onModuleInit(): Promise<void> {
    await this.status();
  }

  async status(): Promise<StoreStatus> {
    this.last = await this.dependencies.store.status();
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
