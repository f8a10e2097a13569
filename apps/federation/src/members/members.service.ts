import { Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { type Cluster } from '#api/federation';
import { type DeepReadonly } from '#machinery';
import { type Connection } from './connection';
import { Member } from './member';

/** What reconcilers use of a member cluster. */
export interface MemberView extends Pick<Member, 'follow' | 'unfollow'> {
  readonly client: ObjectClient;
  readonly connection: Pick<Connection, 'get'>;
}

export interface Members {
  /** Opens the connection, if there is none yet. */
  connect(cluster: DeepReadonly<Cluster>): Promise<MemberView>;
  /** Replaces the connection by one with the current credentials, and continues its watches. */
  reconnect(cluster: DeepReadonly<Cluster>): Promise<MemberView>;
  disconnect(name: string): void;
}

interface Entry {
  /** The endpoint and the Secret that the connection was opened with. */
  readonly address: string;
  readonly member: Promise<Member>;
}

/** The connections to the member clusters. Credentials are read from the Secret of each Cluster when its connection is opened. */
@Injectable()
export class MembersService implements Members, OnApplicationShutdown {
  private readonly entries = new Map<string, Entry>();

  constructor(@InjectDependencies() private readonly dependencies: ControllerDependencies) {}

  connect(cluster: DeepReadonly<Cluster>): Promise<Member> {
    const known = this.entries.get(cluster.metadata?.name ?? '');
    return known?.address === addressOf(cluster) ? known.member : this.reconnect(cluster);
  }

  reconnect(cluster: DeepReadonly<Cluster>): Promise<Member> {
    const name = cluster.metadata?.name ?? '';
    const former = this.entries.get(name)?.member;
    this.disconnect(name);
    const entry = { address: addressOf(cluster), member: this.open(cluster, former) };
    this.entries.set(name, entry);
    entry.member.catch(() => {
      if (this.entries.get(name) === entry) this.entries.delete(name);
    });
    return entry.member;
  }

  disconnect(name: string): void {
    const entry = this.entries.get(name);
    this.entries.delete(name);
    entry?.member
      .then((member) => member.close())
      .catch((error: unknown) => this.dependencies.logger.debug({ err: error, cluster: name }, 'was not connected'));
  }

  async onApplicationShutdown(): Promise<void> {
    const members = [...this.entries.values()].map(({ member }) => member.then((opened) => opened.close()));
    this.entries.clear();
    await Promise.allSettled(members);
  }

  private async open({ metadata, spec }: DeepReadonly<Cluster>, former?: Promise<Member>): Promise<Member> {
    const { apiEndpoint, secretRef } = spec;
    if (apiEndpoint === undefined || secretRef === undefined) {
      throw new Error(`the cluster ${metadata?.name} has no apiEndpoint or no secretRef; use nestor federation join`);
    }
    const { data = {} } = await this.dependencies.client.get(resources.secrets, secretRef);
    const value = (name: string): string => Buffer.from(data[name] ?? '', 'base64').toString('utf8');
    const server = apiEndpoint.includes('://') ? apiEndpoint : `https://${apiEndpoint}`;
    const before = await former?.catch(() => undefined);
    const member = new Member({ server, caPem: value('caBundle'), token: value('token') }, this.dependencies);
    if (before !== undefined) member.continueWatches(before);
    return member;
  }
}

function addressOf({ spec }: DeepReadonly<Cluster>): string {
  return `${spec.apiEndpoint} ${spec.secretRef?.namespace}/${spec.secretRef?.name}`;
}
