import { randomUUID } from 'node:crypto';
import { isIP, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { Inject, Injectable } from '@nestjs/common';
import { type Fence, fenceHeader, parseFence } from '#client';
import { badRequest, type Clock, type KubernetesObject, type Timer } from '#machinery';
import { type Logger } from '#telemetry';
import { ApiServer, statusOf } from '../../api/api-server';
import { AuditService } from '../../api/audit/audit.service';
import { WarnedError } from '../../api/warned-error';
import { anonymous, Authenticator } from '../../auth/authn/authenticator';
import { impersonate } from '../../auth/authn/impersonation';
import { type GatewayConfig } from '../../config';
import { joinParts } from '../../core/cache/encoded-parts';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { nextStep } from '../../core/pacing';
import { negotiate, offerOf, representation, watchRepresentation } from '../../core/request/accept';
import { type ApiRequest, noBody } from '../../core/request/api-request';
import { type ApiResult, type StreamResult } from '../../core/request/api-result';
import { decodePath } from '../../core/request/decode-path';
import { type AuditTrail } from '../../core/request/request-audit';
import { joinBatch } from '../../core/request/request-batch';
import { infoOf } from '../../core/request/request-info';
import { maximumRequestMs, timedOut, timeoutMs } from '../../core/request/request-timeout';
import { CLOCK, CONFIG, LOGGER } from '../../core/tokens';
import { FlowControl, type Ticket } from '../flow-control/flow-control';
import { HttpBody } from './body-reader';
import { type Connection, type Exchange, type Head, type Incoming } from './exchange';
import { HttpRequest } from './http-request';
import { LargeBodies } from './large-bodies';
import { type Rendered, type RenderOptions, contentTypes, encodeItems, render } from './render';
import { addWarnings, refuseForNow, send } from './send';
import { streamWatch } from './watch-response';

/** Bytes that a client has not received yet. */
const largeResponse = 256 * 1024;

/** Translates between HTTP and the API server: authenticates requests and encodes responses. */
@Injectable()
export class HttpAdapter {
  private readonly watches = new Set<{ end?: () => void }>();
  private readonly largeBodies = new LargeBodies();
  private isClosing = false;
  /** Connections to close after their next response. */
  private readonly closing = new WeakSet<Socket>();

  constructor(
    private readonly api: ApiServer,
    private readonly authenticator: Authenticator,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly metrics: GatewayMetrics,
    private readonly flows: FlowControl,
    private readonly audit: AuditService,
    @Inject(CONFIG) private readonly config: Pick<GatewayConfig, 'shared'>,
  ) {}

  /** Sends `Connection: close` or GOAWAY with the next response. @param connections default: all, including new ones */
  closeAfterNextResponse(connections?: readonly Socket[]): void {
    if (connections === undefined) this.isClosing = true;
    else for (const connection of connections) this.closing.add(connection);
  }

  /** Ends all watches, so that their connections can close. */
  endWatches(): void {
    for (const { end } of [...this.watches]) end?.();
  }

  /** Serves one request. Never rejects. */
  async handle(exchange: Exchange): Promise<void> {
    const { method, url } = exchange;
    const finish = this.metrics.begin(method, url);
    const head: Head = { 'audit-id': auditIdOf(exchange), 'cache-control': 'no-cache, private' };
    if (this.isClosing || this.closing.has(exchange.socket)) exchange.retireConnection();
    const audit = this.follow(exchange, url);
    const body = new HttpBody(exchange, this.clock, this.largeBodies);
    let request: ApiRequest | undefined;
    let ticket: Ticket | undefined;
    let deadline: Timer | undefined;
    try {
      const arrivedAt = url.includes('?') ? this.clock.monotonic() : undefined;
      await joinBatch();
      request = await this.toRequest(exchange, url, exchange, audit, body);
      if (arrivedAt !== undefined) {
        deadline = this.atDeadline(request, arrivedAt, () => {
          // Work that cannot be aborted continues, and keeps its seats until it ends.
          exchange.timeOut();
          this.fail(timedOut(), request, exchange, head);
        });
      }
      const admitted = this.flows.admit(request);
      ticket = admitted instanceof Promise ? await admitted : admitted;
      if (exchange.hasTimedOut) throw timedOut();
      Object.assign(head, ticket?.headers);
      if (ticket?.retryAfterSeconds !== undefined) refuseForNow(exchange, head, ticket.retryAfterSeconds);
      else await this.respond(request, exchange, head, ticket);
    } catch (error) {
      const hasTimedOut = request?.hasTimedOut === true;
      audit?.fail(hasTimedOut ? timedOut() : error);
      if (!hasTimedOut) this.fail(error, request, exchange, head);
    } finally {
      deadline?.cancel();
      body.release();
      if (ticket !== undefined) this.release(ticket, exchange);
      finish(request, exchange.status);
      audit?.end(exchange.status);
    }
  }

  /** Starts the audit trail of a request. Undefined if there is no audit log. */
  follow(incoming: Incoming, url: string): AuditTrail | undefined {
    return this.audit.auditor?.begin({
      id: auditIdOf(incoming),
      method: incoming.method ?? '',
      url,
      userAgent: incoming.headers['user-agent'],
      sources: sourcesOf(incoming),
    });
  }

  /** Converts an HTTP request to an API request. @throws Unauthorized, Forbidden, BadRequest */
  async toRequest(
    incoming: Incoming,
    originalUrl: string,
    connection: Connection,
    audit?: AuditTrail,
    body = noBody,
  ): Promise<ApiRequest> {
    const question = originalUrl.indexOf('?');
    const path = decodePath(question < 0 ? originalUrl : originalUrl.slice(0, question));
    // A worker's caches lag behind its parent's. Without this wait, it could accept a token or an RBAC binding that was just deleted.
    if (this.config.shared?.catchUp !== undefined) await this.config.shared.catchUp();
    const authenticated = this.authenticator.authenticate(incoming, path ?? '');
    const user = authenticated instanceof Promise ? await authenticated : authenticated;
    connection.isAuthenticated = user !== anonymous;
    const logged = audit?.receive(user);
    if (logged !== undefined) await logged;
    if (path === undefined) throw badRequest('the path is not valid percent-encoding');
    const actual = impersonate(incoming, user, this.api);
    if (actual !== user) audit?.impersonate(actual);
    const target = { path, query: question < 0 ? '' : originalUrl.slice(question + 1) };
    return new HttpRequest(incoming, target, actual, fenceOf(incoming), connection, body, audit);
  }

  /** The encoding and form that the client requests. */
  renderOptions(request: ApiRequest): RenderOptions {
    return {
      accept: request.header('accept'),
      pretty: wantsPretty(request),
      includeObject: request.query.get('includeObject') ?? '',
      nowMs: this.clock.now(),
    };
  }

  /** Calls `expire` when the time of the parameter `timeout` is over. @throws BadRequest, or Timeout if it is over already */
  private atDeadline(request: ApiRequest, arrivedAt: number, expire: () => void): Timer | undefined {
    const allottedMs = timeoutMs(request.query, infoOf(request));
    if (allottedMs === undefined) return undefined;
    const leftMs = arrivedAt + allottedMs - this.clock.monotonic();
    if (leftMs <= 0) throw timedOut();
    return this.clock.setTimer(leftMs, expire);
  }

  private async respond(
    request: ApiRequest,
    exchange: Exchange,
    head: Head,
    ticket: Ticket | undefined,
  ): Promise<void> {
    const options = this.renderOptions(request);
    const result = await this.api.handle(request);
    if (request.body.isLarge === true) await nextStep();
    if (request.hasTimedOut === true) throw timedOut();
    addWarnings(head, result.warnings);
    request.audit?.respond(result, () => jsonOf(result, options));
    if (result.type === 'stream') {
      request.audit?.start(result.status);
      return this.relay(result, exchange, head);
    }
    if (result.type !== 'watch') {
      const items = encodeItems(result, options);
      const { status, headers, body } = render(result, options, items && (await items));
      const timer = body.length < largeResponse ? undefined : this.limitSending(exchange);
      try {
        // A copy: if Node.js rejects one of these headers, the response with that error must not have it.
        return await send(exchange, status, { ...head, ...headers }, body);
      } finally {
        timer?.cancel();
      }
    }
    request.audit?.start(200);
    const form = watchRepresentation(options.accept, offerOf(result.resource));
    head['content-type'] = `${contentTypes[form.encoding]}${form.encoding === 'json' ? '' : ';stream=watch'}`;
    exchange.start(200, head);
    await new Promise<void>((resolve) => {
      // The watch may end before `streamWatch` returns, for example with an expired revision.
      const watch: { end?: () => void } = {};
      this.watches.add(watch);
      watch.end = streamWatch(exchange.output, result, form, options, () => {
        this.watches.delete(watch);
        resolve();
      });
      ticket?.end();
    });
  }

  /** Passes on the response of a node or another backend. If that disconnects, the response is truncated. */
  private async relay(
    { status, headers, body, endsOnStop }: StreamResult,
    exchange: Exchange,
    head: Head,
  ): Promise<void> {
    const watch = { end: () => exchange.abort() };
    if (endsOnStop === true) this.watches.add(watch);
    // The headers of a backend may have any case, and replace ours.
    const given = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]);
    try {
      exchange.start(status, { ...head, ...(Object.fromEntries(given) as Head) });
      // A disconnected client is not an error.
      if (!exchange.output.writableEnded) await pipeline(body, exchange.output).catch(() => exchange.abort());
    } finally {
      body.destroy();
      this.watches.delete(watch);
    }
  }

  /**
   * A large response keeps its seats until the client has received it. Otherwise many of them could fill the memory.
   */
  private release(ticket: Ticket, exchange: Exchange): void {
    const { output } = exchange;
    if (output.destroyed || output.writableLength < largeResponse) return ticket.end();
    const timer = this.limitSending(exchange);
    output.once('close', () => {
      timer.cancel();
      ticket.end();
    });
  }

  /** Aborts a response that the client does not read in time, as upstream does. That frees its memory and its APF seats. */
  private limitSending(exchange: Exchange): Timer {
    return this.clock.setTimer(maximumRequestMs, () => exchange.abort());
  }

  private fail(error: unknown, request: ApiRequest | undefined, exchange: Exchange, head: Head): void {
    if (exchange.hasResponded || exchange.output.destroyed) return exchange.abort();
    const { code, body } = statusOf(error);
    if (code === 500 && !(error instanceof Error && error.name === 'ApiError')) {
      this.logger.error({ err: error, path: request?.path }, 'internal error');
    }
    const retry = (body as { details?: { retryAfterSeconds?: number } }).details?.retryAfterSeconds;
    const rendered = renderError(code, body as unknown as KubernetesObject, {
      accept: exchange.headers.accept,
      pretty: request !== undefined && wantsPretty(request),
      includeObject: '',
      nowMs: this.clock.now(),
    });
    const content = joinParts(rendered.body);
    Object.assign(head, rendered.headers);
    if (retry !== undefined) head['retry-after'] = String(retry);
    if (error instanceof WarnedError) addWarnings(head, error.warnings);
    head['content-length'] = content.length;
    if (!exchange.isReceived && (code === 413 || code === 429 || code === 504))
      exchange.refuseBody(code, head, content);
    else exchange.send(code, head, content);
  }
}

/** Encodes a Status as the client requests. If it accepts none of the encodings, the response is indented JSON, as upstream's. */
function renderError(status: number, object: KubernetesObject, options: RenderOptions): Rendered {
  const isAccepted = negotiate(options.accept, 'document') !== undefined;
  return render({ type: 'object', status, object }, isAccepted ? options : { ...options, accept: '', pretty: true });
}

/** The identifier of a request in audit logs: the client's, or a new one, which extension API servers then also use. */
function auditIdOf({ headers }: Incoming): string {
  return String((headers['audit-id'] ||= randomUUID()));
}

/** The client's address, after those that proxies report. */
function sourcesOf({ headers, socket }: Incoming): readonly string[] {
  const reported = String(headers['x-forwarded-for'] ?? headers['x-real-ip'] ?? '');
  const addresses = reported.split(',').map((address) => address.trim());
  const own = socket.remoteAddress?.replace(/^::ffff:/, '') ?? '';
  return [...addresses.filter((address) => address !== own), own].filter((address) => isIP(address) !== 0);
}

/** A response in JSON for the audit log, whatever the client gets; '' if it has no object. */
function jsonOf(result: ApiResult, options: RenderOptions): string {
  if (result.type === 'watch' || result.type === 'stream') return '';
  if (result.type === 'raw') {
    return result.headers['content-type']?.includes('json') === true ? result.body.toString('utf8') : '';
  }
  const { as, version } = representation(options.accept, offerOf(result.resource));
  const accept = `application/json${as === '' ? '' : `;as=${as};g=meta.k8s.io;v=${version}`}`;
  const { body } = render(result, { ...options, accept, pretty: false });
  return joinParts(body).toString('utf8');
}

/** @throws BadRequest for an unreadable term, which must not count as no term */
function fenceOf({ headers }: Incoming): Fence | undefined {
  const text = headers[fenceHeader];
  if (text === undefined) return undefined;
  const fence = parseFence(String(text));
  if (fence === undefined)
    throw badRequest(`the header ${fenceHeader} is not namespace/lease;transitions=n;holder=name`);
  return fence;
}

/** Whether to indent JSON: if the query asks for it, or for browsers and curl, as upstream does. */
function wantsPretty(request: ApiRequest): boolean {
  const pretty = request.query.get('pretty') ?? '';
  // The words that Go's `strconv.ParseBool` takes for true.
  if (pretty !== '') return ['1', 't', 'T', 'true', 'TRUE', 'True'].includes(pretty);
  return /^(?:curl|Wget|Mozilla\/5\.0)/.test(request.header('user-agent') ?? '');
}
