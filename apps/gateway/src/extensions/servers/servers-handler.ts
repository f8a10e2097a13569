import { Readable } from 'node:stream';
import { buffer, json } from 'node:stream/consumers';
import { Inject, Injectable } from '@nestjs/common';
import { createProblem, machineRef, type Problem, quote } from '#diagnosis';
import {
  badRequest,
  errorMessage,
  genericServerResponse,
  pollUntil,
  scaleTimeout,
  serviceUnavailable,
  systemClock,
  tooManyRequests,
} from '#machinery';
import { type Action, type Caller, parseAction, serversApi } from '#servers-api';
import { type OperationContract, operations, type ServerStatus } from '#servers-api/operations';
import { attributesOf, type Authorizer, AUTHORIZER } from '../../auth/authz/attributes';
import { type GatewayConfig } from '../../config';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult } from '../../core/request/api-result';
import { type RequestInfo } from '../../core/request/request-info';
import { managerFromUserAgent } from '../../core/request/write-context';
import { readServerUrls } from '../../core/server-urls';
import { CONFIG } from '../../core/tokens';
import { ChangeLog } from '../../storage/changes/change-log';
import { findSupervisor } from '../proxy/dashboard-proxy';
import { forward } from '../proxy/forward';

/** The supervisor has few connections. Teams together cannot take those of the users with cluster-wide rights. */
const maxPending = { forClusterWide: 32, forNamespace: 8, forAllNamespaces: 48 };
/** Timeout for the supervisor's list of problems. Collecting it takes up to 20 s while other machines are down. */
const PROBLEMS_MS = scaleTimeout(25_000);
/** Shorter than the clients' timeout. */
const VERSIONS_MS = scaleTimeout(8000);
/** The gateway outlives a restart of its supervisor, whose port is closed for a few seconds then. */
const restartPolling = { timeoutMs: scaleTimeout(10_000), intervalMs: 500 };

/** Passes the authorized requests of the servers' API to this server's supervisor. */
@Injectable()
export class ServersHandler {
  private readonly pending = new Set<Caller>();

  constructor(
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(AUTHORIZER) private readonly authorizer: Authorizer,
    private readonly changes: ChangeLog,
  ) {}

  async handle(request: ApiRequest, info: RequestInfo): Promise<ApiResult> {
    const { user, query } = request;
    const { verb, version, resource, namespace, parts } = info;
    const list = findListOperation(resource, namespace);
    if (version !== serversApi.version || list === undefined || parts.length > 3) throw genericServerResponse(404);
    if (verb !== 'list' && verb !== 'create') throw genericServerResponse(405);
    // Above all, `?dryRun=All` must not be ignored.
    const parameter = [...query.keys()].find((key) => key !== 'timeout');
    if (parameter !== undefined) throw badRequest(`${resource} take no parameter ${parameter} in the URL`);
    const { allowed } = this.authorizer.authorize(attributesOf(user, { ...info, namespace: '' }, query));
    const caller: Caller = { user: user.name, namespace, isClusterWide: allowed };
    if (!this.hasRoomFor(caller)) throw tooManyRequests('too many requests wait for this server', 1);
    this.pending.add(caller);
    try {
      if (verb === 'create') return await this.act(request, info, caller);
      const body = await buffer(await this.ask(list, caller, request));
      return { type: 'raw', status: 200, headers: { 'content-type': 'application/json' }, body };
    } finally {
      this.pending.delete(caller);
    }
  }

  /** Asks this server's supervisor, whose silence is a problem too. */
  async readProblems(): Promise<readonly Problem[]> {
    const signal = AbortSignal.timeout(PROBLEMS_MS);
    let reason = '';
    const problems = await pollUntil(systemClock, restartPolling, async () => {
      try {
        return (await json(await this.ask(operations.remote.problems, {}, { signal }))) as Problem[];
      } catch (error) {
        reason = signal.aborted ? `its supervisor has not responded in ${PROBLEMS_MS / 1000} s` : errorMessage(error);
        return undefined;
      }
    });
    const machine = this.config.supervisors?.name ?? '';
    const evidence = quote('error', reason);
    return problems ?? [createProblem('server-unreachable', machineRef(machine), { machine }, { evidence })];
  }

  /** Whether all servers run the version of this one. False if one of them does not respond. */
  async haveAllOwnVersion(): Promise<boolean> {
    const { file = '', own = '' } = this.config.supervisors ?? {};
    const urls = await readServerUrls(file, own);
    if (urls.length === 1) return true;
    const signal = AbortSignal.timeout(VERSIONS_MS);
    const statuses = await Promise.allSettled(
      urls.map(async (url) =>
        json(await this.ask(operations.supervisor.status, {}, { signal }, new URL(url).hostname)),
      ),
    );
    const versions = statuses.map((one) => one.status === 'fulfilled' && (one.value as ServerStatus).version);
    return versions.every((version) => version !== false && version === versions[0]);
  }

  private hasRoomFor({ isClusterWide, namespace }: Caller): boolean {
    const rivals = [...this.pending].filter((other) => other.isClusterWide === isClusterWide);
    if (isClusterWide) return rivals.length < maxPending.forClusterWide;
    const own = rivals.filter((other) => other.namespace === namespace);
    return rivals.length < maxPending.forAllNamespaces && own.length < maxPending.forNamespace;
  }

  private async act(request: ApiRequest, info: RequestInfo, caller: Caller): Promise<ApiResult> {
    const { resource, subresource, namespace, name } = info;
    const type = subresource === '' ? resource : `${resource}/${subresource}`;
    const action = parseAction(type, namespace, name, await readOptions(request));
    if (!action.options.dryRun) await this.record(request, info, action);
    const body = await this.ask(operations.remote.act, { ...caller, ...action }, request);
    return { type: 'stream', status: 200, headers: { 'content-type': 'application/x-ndjson' }, body, endsOnStop: true };
  }

  /** Comes before the action, so that none is missing from the history. */
  private record(request: ApiRequest, { resource, subresource }: RequestInfo, action: Action): Promise<void> {
    const { type, namespace, name, options } = action;
    const object = {
      kind: 'ServerAction',
      metadata: { namespace, name: name || 'backup' },
      spec: { type, ...options },
    };
    const author = {
      user: request.user,
      subresource,
      manager: managerFromUserAgent(request.header('user-agent') ?? ''),
    };
    return this.changes.recordRequest(`/registry/${serversApi.group}/${resource}/`, object, author);
  }

  private async ask<Request>(
    operation: OperationContract<Request>,
    message: NoInfer<Request>,
    { signal }: Pick<ApiRequest, 'signal'>,
    address: string | null = null,
  ): Promise<Readable> {
    const headers = { 'transfer-encoding': 'chunked' };
    const wire = { headers, query: '', remoteAddress: undefined, body: Readable.from([JSON.stringify(message)]) };
    const passage = { method: 'POST', path: `/${operation.path}`, place: { prefix: '', hosts: [] }, wire, signal };
    const { status, body } = await forward(passage, await findSupervisor(this.config, address));
    if (status === 200) return body;
    const refusal = ((await json(body)) as { message: string }).message;
    const isAction = operation.path === operations.remote.act.path;
    throw status === 400 && isAction ? badRequest(refusal) : serviceUnavailable(refusal);
  }
}

/** Undefined if the API has no such resource. Servers belong to no namespace. */
function findListOperation(resource: string, namespace: string): OperationContract<Caller> | undefined {
  if (resource === 'backups' || resource === 'volumes') return operations.remote[resource];
  return resource === 'servers' && namespace === '' ? operations.remote.servers : undefined;
}

async function readOptions({ body }: ApiRequest): Promise<unknown> {
  const text = String((await body.bytes()) ?? '{}');
  try {
    return JSON.parse(text);
  } catch {
    throw badRequest('the body is not JSON');
  }
}
