import { type UserInfo } from '#kinds';
import {
  ApiError,
  type Clock,
  compareText,
  decodeJson,
  type DeepReadonly,
  encodeJson,
  formatMicroTime,
  type JsonValue,
  type ObjectMeta,
} from '#machinery';
import { statusOf } from '../api-server';
import { type Attributes, attributesOf } from '../../auth/authz/attributes';
import { type ApiResult } from '../../core/request/api-result';
import { decodePath } from '../../core/request/decode-path';
import { isLongRunning } from '../../core/request/long-running';
import { type Arrival, type AuditLevel, type AuditTrail } from '../../core/request/request-audit';
import { type RequestInfo, resolveRequestInfo } from '../../core/request/request-info';
import { type AuditMetrics } from './metrics';
import { type AuditDecision, type AuditPolicy, type AuditStage, includes } from './policy';
import { withoutManagedFields } from './managed-fields';

/** Takes events, each as JSON. */
export interface AuditBackend {
  append(line: string): void;
  /** Resolves when there is room for more events; undefined if there is. */
  room?(): Promise<void> | undefined;
}

export interface TrailDependencies {
  readonly policy: AuditPolicy;
  readonly log: AuditBackend;
  readonly metrics: AuditMetrics;
  readonly clock: Clock;
}

/** The fields of a Status that audit events have. */
type Status = Readonly<Record<string, unknown>>;

const MAX_USER_AGENT = 1024;

/** Writes the audit events of one request. */
export class RequestTrail implements AuditTrail {
  private readonly receivedMs: number;
  private readonly info: RequestInfo;
  private readonly query: URLSearchParams;
  private decision: AuditDecision | undefined;
  private user: UserInfo | undefined;
  private impersonated: UserInfo | undefined;
  private readonly annotations = new Map<string, string>();
  /** Of the request's object. A create does not name it in the path. */
  private target: Readonly<Partial<Record<'namespace' | 'name' | 'uid' | 'resourceVersion', string>>> = {};
  /** JSON. */
  private requestObject: string | undefined;
  private responseObject: string | undefined;
  private status: Status | undefined;
  private hasStarted = false;
  private hasEnded = false;
  private isPanic = false;

  constructor(
    private readonly arrival: Arrival,
    private readonly dependencies: TrailDependencies,
  ) {
    const { method, url } = arrival;
    this.receivedMs = dependencies.clock.now();
    const question = url.indexOf('?');
    const path = question < 0 ? url : url.slice(0, question);
    this.query = new URLSearchParams(question < 0 ? '' : url.slice(question + 1));
    this.info = resolveRequestInfo(method, decodePath(path) ?? path, this.query);
  }

  receive(user: UserInfo): Promise<void> | undefined {
    this.user = user;
    this.decide(attributesOf(user, this.info, this.query));
    this.emit('RequestReceived');
    return this.dependencies.log.room?.();
  }

  impersonate(user: UserInfo): void {
    this.impersonated = user;
  }

  annotate(key: string, value: string, level: AuditLevel = 'Metadata'): void {
    if (this.has(level) && !this.annotations.has(key)) this.annotations.set(key, value);
  }

  requested(body: DeepReadonly<{ metadata?: ObjectMeta }>): void {
    if (!this.has('Metadata')) return;
    const { namespace, name, uid, resourceVersion } = body.metadata ?? {};
    this.target = { namespace, name, uid, resourceVersion };
    this.patched(body);
  }

  patched(patch: object | JsonValue): void {
    if (!this.has('Request')) return;
    const isWhole = this.decision?.omitManagedFields !== true;
    this.requestObject = encodeJson(isWhole ? patch : withoutManagedFields(patch as JsonValue));
  }

  respond(result: ApiResult, encode: () => string): void {
    if (!this.has('Metadata')) return;
    if (result.type === 'object' && result.object.kind === 'Status') this.status = result.object;
    const isObject = result.type === 'object' || result.type === 'list' || (result.type === 'raw' && this.isDiscovery);
    if (isObject && this.has('RequestResponse')) this.responseObject = this.encoded(encode());
  }

  fail(error: unknown): void {
    // Only the request itself can tell that it is not authenticated.
    if (this.decision === undefined) this.decide(this.info);
    if (!this.has('Metadata')) return;
    this.isPanic = !(error instanceof ApiError);
    const { body } = statusOf(error);
    this.status = body as Status;
    if (this.has('RequestResponse')) this.responseObject = encodeJson(body);
  }

  start(code: number): void {
    if (this.hasStarted || !this.isStream) return;
    this.hasStarted = true;
    this.emit('ResponseStarted', code);
  }

  end(code: number): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.start(code);
    if (this.user === undefined) return this.hasStarted ? undefined : this.emit('ResponseStarted', code);
    this.emit(this.isPanic ? 'Panic' : 'ResponseComplete', code);
  }

  private decide(attributes: Omit<Attributes, 'user'> & { user?: UserInfo }): void {
    this.decision = this.dependencies.policy.decide(attributes);
    this.dependencies.metrics.levels.inc({ level: this.decision.level });
  }

  private has(level: AuditLevel): boolean {
    const { level: actual = 'None' } = this.decision ?? {};
    return actual !== 'None' && includes(actual, level);
  }

  private get isStream(): boolean {
    return this.info.isResourceRequest && isLongRunning(this.info);
  }

  private get isDiscovery(): boolean {
    return /^\/apis?(?:\/|$)/.test(this.info.path);
  }

  /** The JSON of a response, in one line. */
  private encoded(json: string): string | undefined {
    const text = json.trim();
    if (this.decision?.omitManagedFields !== true && !text.includes('\n')) return text === '' ? undefined : text;
    return encodeJson(withoutManagedFields(decodeJson(text)));
  }

  private emit(stage: AuditStage, code?: number): void {
    if (!this.has('Metadata') || this.decision?.omitStages.includes(stage) === true) return;
    const { log, metrics, clock } = this.dependencies;
    const { id, url, userAgent = '', sources } = this.arrival;
    const isFirst = stage === 'RequestReceived';
    const head = JSON.stringify({
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: this.decision?.level,
      auditID: id,
      stage,
      requestURI: url,
      verb: this.info.verb,
      user: describeUser(this.user),
      ...(this.impersonated && { impersonatedUser: describeUser(this.impersonated) }),
      ...(sources && { sourceIPs: sources }),
      ...(userAgent !== '' && { userAgent: truncate(userAgent) }),
      ...(this.info.isResourceRequest && { objectRef: this.objectReference() }),
      ...(code !== undefined && { responseStatus: this.responseStatus(code) }),
    });
    const tail = JSON.stringify({
      requestReceivedTimestamp: formatMicroTime(this.receivedMs),
      stageTimestamp: formatMicroTime(isFirst ? this.receivedMs : clock.now()),
      ...(this.annotations.size > 0 && {
        annotations: Object.fromEntries([...this.annotations].sort(([a], [b]) => compareText(a, b))),
      }),
    });
    const request = this.requestObject === undefined ? '' : `"requestObject":${this.requestObject},`;
    const response = this.responseObject === undefined ? '' : `"responseObject":${this.responseObject},`;
    metrics.events.inc();
    // Objects are long and already encoded.
    log.append(`${head.slice(0, -1)},${request}${response}${tail.slice(1)}`);
  }

  private objectReference(): object {
    const { group, version, resource, subresource, namespace, name } = this.info;
    const { target } = this;
    return present({
      resource,
      namespace: namespace || target.namespace,
      name: name || target.name,
      uid: target.uid,
      apiGroup: group,
      apiVersion: version,
      resourceVersion: target.resourceVersion,
      subresource,
    });
  }

  private responseStatus(code: number): object {
    const { status, message, reason, details } = this.status ?? {};
    const panic = this.isPanic ? { reason: 'InternalError' } : {};
    return { metadata: {}, ...present({ status, message, reason, details, ...panic }), code };
  }
}

function describeUser(user: UserInfo | undefined): object {
  if (user === undefined) return {};
  return present({ username: user.name, uid: user.uid, groups: user.groups, extra: user.extra });
}

function truncate(userAgent: string): string {
  return userAgent.length <= MAX_USER_AGENT ? userAgent : `${userAgent.slice(0, MAX_USER_AGENT)}...TRUNCATED`;
}

/** Go omits empty fields. */
function present(fields: Readonly<Record<string, unknown>>): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined && value !== ''));
}
