import { type MethodDefinition, status } from '@grpc/grpc-js';
import { scaleTimeout } from '#machinery';
import { clusterService, type etcdserverpb, maintenanceService } from '#protocols/etcd';
import { type ConnectOperatorOptions } from '../src/connect-options';
import { type Member } from '../src/membership/membership';
import { type MemberStatus, type StoreOperator } from '../src/store-operator';
import { storeErrors } from '../src/errors';
import { StoreError } from '../src/key-value-store';
import { Connection, isServiceError } from './connection';
import { failureOf } from './status';

const DEFAULT_REQUEST_TIMEOUT_MS = scaleTimeout(5_000);
const KEEP_ALIVE_MS = scaleTimeout(10_000);

/** `StoreOperator` over etcd v3's gRPC API. Requests are never retried, so that the operator sees every failure. */
export class RemoteOperator implements StoreOperator {
  readonly endpoint: string;
  private readonly connection: Connection;
  private readonly timeoutMs: number;
  private readonly closed = new AbortController();

  constructor(private readonly options: ConnectOperatorOptions) {
    const { endpoint, tls, clock, requestTimeoutMs = DEFAULT_REQUEST_TIMEOUT_MS } = options;
    this.endpoint = endpoint;
    this.timeoutMs = requestTimeoutMs;
    this.connection = new Connection(endpoint, tls, clock, KEEP_ALIVE_MS, () => undefined);
  }

  async status(): Promise<MemberStatus> {
    const response = await this.ask(maintenanceService.status, {});
    const { header } = response;
    return {
      version: response.version,
      revision: Number(header?.revision ?? 0n),
      clusterId: header?.clusterId ?? 0n,
      memberId: header?.memberId ?? 0n,
      size: Number(response.dbSize),
      leader: response.leader,
      term: Number(response.raftTerm),
      raftIndex: Number(response.raftIndex),
      appliedIndex: Number(response.raftAppliedIndex),
      isLearner: response.isLearner,
      errors: response.errors,
    };
  }

  async memberList(): Promise<readonly Member[]> {
    const { members } = await this.ask(clusterService.memberList, { linearizable: true });
    return members.map(fromMember);
  }

  async memberAdd(peerUrls: readonly string[], isLearner: boolean): Promise<Member> {
    const { member } = await this.ask(clusterService.memberAdd, { peerURLs: [...peerUrls], isLearner });
    if (member === undefined) throw new StoreError('unavailable', 'the response has no member');
    return fromMember(member);
  }

  async memberRemove(id: bigint): Promise<void> {
    await this.ask(clusterService.memberRemove, { ID: id });
  }

  async memberUpdate(id: bigint, peerUrls: readonly string[]): Promise<void> {
    await this.ask(clusterService.memberUpdate, { ID: id, peerURLs: [...peerUrls] });
  }

  async memberPromote(id: bigint): Promise<void> {
    await this.ask(clusterService.memberPromote, { ID: id });
  }

  async moveLeader(to: bigint): Promise<void> {
    await this.ask(maintenanceService.moveLeader, { targetID: to });
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    const stream = this.connection.download(maintenanceService.snapshot, {});
    let isSilent = false;
    const onTimeout = (): void => {
      isSilent = true;
      stream.cancel();
    };
    let timer = this.options.clock.setTimer(this.timeoutMs, onTimeout);
    try {
      for await (const { blob } of stream as AsyncIterable<etcdserverpb.SnapshotResponse>) {
        timer.cancel();
        yield blob;
        timer = this.options.clock.setTimer(this.timeoutMs, onTimeout);
      }
    } catch (error) {
      throw isSilent ? storeErrors.timedOut() : toStoreError(error);
    } finally {
      timer.cancel();
      stream.cancel();
    }
  }

  close(): void {
    this.closed.abort();
    this.connection.close();
  }

  private async ask<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
  ): Promise<Response> {
    try {
      return await this.connection.unary(method, request, this.timeoutMs, this.closed.signal);
    } catch (error) {
      throw toStoreError(error);
    }
  }
}

function fromMember({ ID, name, peerURLs, clientURLs, isLearner }: etcdserverpb.Member): Member {
  return { id: ID, name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner };
}

function toStoreError(error: unknown): unknown {
  if (!isServiceError(error)) return error;
  if (error.code === status.FAILED_PRECONDITION) return new StoreError('failed-precondition', error.details);
  if (error.code === status.NOT_FOUND) return new StoreError('not-found', error.details);
  return failureOf(error).error;
}
