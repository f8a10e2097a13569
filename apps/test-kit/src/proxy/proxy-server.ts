import { once } from 'node:events';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import { finished, pipeline } from 'node:stream/promises';
import { readWatchEvents } from '#client';
import { type Clock, delay, encodeJson, expired } from '#machinery';
import { type RenewedKeyPair } from '#pki';
import { type RequestInfo, requestInfoOf } from '../request-info';
import { type ActiveFault, type Matcher } from './faults';
import { Listener, respond } from './listener';
import { plainJsonHeaders, type Upstream } from './upstream';

/** The HTTPS server of a proxy. It applies faults in the order in which they were added. */
export class ProxyServer {
  readonly listener: Listener;
  private readonly faults = new Set<ActiveFault>();
  private readonly watches = new Map<ServerResponse, RequestInfo>();

  constructor(
    keyPair: RenewedKeyPair,
    private readonly upstream: Upstream,
    private readonly clock: Clock,
  ) {
    this.listener = new Listener(keyPair, upstream, (request, response, closed) =>
      this.serve(request, response, closed),
    );
  }

  add(fault: ActiveFault): void {
    this.faults.add(fault);
    fault.signal.addEventListener('abort', () => this.faults.delete(fault));
  }

  clear(): void {
    for (const fault of this.faults) fault.clear();
  }

  /** @returns the number of watches that have ended */
  dropWatches(matches: Matcher, isExpired: boolean): number {
    const dropped = [...this.watches].filter(([, request]) => matches(request));
    const error = { type: 'ERROR', object: expired('too old resource version').status };
    for (const [response] of dropped) {
      this.watches.delete(response);
      response.end(isExpired ? `${encodeJson(error)}\n` : '');
    }
    return dropped.length;
  }

  close(): Promise<void> {
    const closed = this.listener.close();
    this.clear();
    return closed;
  }

  private async serve(request: IncomingMessage, response: ServerResponse, closed: AbortSignal): Promise<void> {
    const info = requestInfoOf(request.method ?? '', request.url ?? '');
    if (await this.injectFaults(info, request, response, closed)) return;
    // Events are held back and inserted one by one, so they must be plain JSON.
    const reply = await this.upstream.forward(request, info.verb === 'watch' ? plainJsonHeaders(request) : {}, closed);
    response.writeHead(reply.statusCode ?? 502, reply.headers);
    if (info.verb === 'watch' && reply.statusCode === 200) await this.relay(info, reply, response);
    else await pipeline(reply, response);
  }

  /** Resolves to true if a fault has ended the request. */
  private async injectFaults(
    info: RequestInfo,
    request: IncomingMessage,
    response: ServerResponse,
    closed: AbortSignal,
  ): Promise<boolean> {
    for (const fault of [...this.faults]) {
      const { effect } = fault;
      if (effect.type === 'hold' || !fault.strikes(info)) continue;
      switch (effect.type) {
        case 'delay':
          // Rejects only when the fault is cleared.
          await delay(this.clock, effect.ms, fault.signal).catch(() => undefined);
          break;
        case 'respond':
          respond(response, effect.statusFor(info));
          return true;
        case 'disconnect':
          if (effect.afterRequest) await this.discardResponse(info, request, closed);
          response.destroy();
          return true;
      }
    }
    return false;
  }

  private async discardResponse({ verb }: RequestInfo, request: IncomingMessage, closed: AbortSignal): Promise<void> {
    if (verb !== 'watch') await finished((await this.upstream.forward(request, {}, closed)).resume());
  }

  private async relay(info: RequestInfo, reply: IncomingMessage, response: ServerResponse): Promise<void> {
    response.flushHeaders();
    this.watches.set(response, info);
    response.on('close', () => this.watches.delete(response));
    for await (const event of readWatchEvents(reply)) {
      for (const fault of this.faults) {
        if (fault.effect.type === 'hold' && fault.strikes(info)) await once(fault.signal, 'abort');
      }
      if (!this.watches.has(response)) return;
      if (!response.write(`${encodeJson(event)}\n`)) await once(response, 'drain');
    }
    response.end();
  }
}
