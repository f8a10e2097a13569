import { randomUUID } from 'node:crypto';
import { Controller, Inject, Module, UseFilters, UseGuards } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Ctx, MessagePattern, type MicroserviceOptions, Payload } from '@nestjs/microservices';
import { toPeerNode } from '#api';
import { type Bus, type EventMessage, type Payload as Message } from '#bus';
import { BusServer } from '#bus/nest';
import { badRequest, type Clock, decodeJson, encodeJson, waitAtMost } from '#machinery';
import { statusOf } from '../../api/api-server';
import { anonymous } from '../../auth/authn/authenticator';
import { type CacheFeed } from '../../core/cache/cache-feed';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult, type WatchResult } from '../../core/request/api-result';
import { type AuditTrail } from '../../core/request/request-audit';
import { joinBatch } from '../../core/request/request-batch';
import { readBusRequest } from './bus-request';
import { ErrorFilter } from './error.filter';
import { NodeRequestQueue } from './node-request-queue';
import { toPeerReplay, wantsPeerView } from './peer-view';
import { replay } from './replay';
import { type BusRequestContext, type BusRequestOptions, OPTIONS, type Reply } from './request-context';
import { SenderGuard } from './sender.guard';
import { Senders } from './senders';

const subject = 'nestor.api.>';
const queue = 'gateway';
/** Shorter than the callers' timeout. */
const replayWaitMs = 3000;
const maxStreamBytes = 64 << 10;

export interface RunningBusServer {
  /** Stops accepting requests. Resolves when all requests sent before have been served, or after `graceMs`. */
  drain(clock: Clock, graceMs: number): Promise<void>;
}

/** Serves API requests on the bus. */
@Controller()
@UseGuards(SenderGuard)
@UseFilters(ErrorFilter)
class BusRequests {
  private readonly nodeQueue: NodeRequestQueue;

  constructor(
    @Inject(OPTIONS) private readonly options: BusRequestOptions,
    private readonly senders: Senders,
  ) {
    this.nodeQueue = new NodeRequestQueue(options.clock);
  }

  @MessagePattern(subject)
  async handle(@Payload() payload: Message, @Ctx() context: BusRequestContext): Promise<Reply> {
    const { api, feed, metrics } = this.options;
    const { auditor } = this.options.audit;
    const { method, path, forAuthorOf } = (payload ?? {}) as {
      method?: unknown;
      path?: unknown;
      forAuthorOf?: unknown;
    };
    // Not in an interceptor, because Nest's take 5 % of the CPU time in which a pod is created.
    const finish = metrics.begin(String(method), String(path));
    let audit: AuditTrail | undefined;
    let status = 500;
    try {
      // Reads are too cheap to gain from a batch.
      if (method !== 'GET') await joinBatch();
      let request = readBusRequest(payload, context.user ?? anonymous);
      if (forAuthorOf !== undefined)
        request = readBusRequest(payload, await api.findReleaseAuthor(request, forAuthorOf));
      context.request = request;
      if (auditor !== undefined) {
        audit = auditor.begin({
          id: randomUUID(),
          method: request.method,
          url: String(path),
          userAgent: request.header('user-agent'),
        });
        await audit.receive(request.user);
        request.audit = audit;
      }
      let result = await this.nodeQueue.run(request, payload, () => api.handle(request));
      if (result.type === 'stream' && forAuthorOf !== undefined) result = await readShortStream(result);
      const reply =
        result.type === 'watch'
          ? { status: 200, body: await replayWhenReached(result, request, feed) }
          : toPayload(result, request);
      status = reply.status;
      audit?.respond(result, () => encodeJson(reply.body));
      return reply;
    } catch (error) {
      status = statusOf(error).code;
      audit?.fail(error);
      throw error;
    } finally {
      audit?.end(status);
      this.senders.leave(context.sender ?? '');
      finish(context.request, status);
    }
  }
}

@Module({})
class MicroserviceModule {}

/** Serves the API on the bus, as a Nest microservice. */
export async function serveBus(bus: Bus, options: BusRequestOptions): Promise<RunningBusServer> {
  const module = {
    module: MicroserviceModule,
    controllers: [BusRequests],
    providers: [{ provide: OPTIONS, useValue: options }, Senders],
  };
  const service = await NestFactory.createMicroservice<MicroserviceOptions>(module, {
    strategy: new BusServer(bus, queue),
    logger: false,
    abortOnError: false,
  });
  await service.listen();
  const senders = service.get(Senders);
  return {
    async drain(clock, graceMs) {
      await service.close();
      // After the flush, all requests that the broker had accepted before have arrived here.
      const responded = bus.flush().then(() => senders.idle());
      await waitAtMost(clock, graceMs, responded);
    },
  };
}

/** A release that has failed reads the last lines of logs, before its way back removes the pods. */
async function readShortStream({ status, body }: Extract<ApiResult, { type: 'stream' }>): Promise<ApiResult> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= maxStreamBytes) break;
  }
  return { type: 'raw', status, headers: { 'content-type': 'text/plain' }, body: Buffer.concat(chunks) };
}

/** Waits until the caches have reached the caller's revision, so that the replay can contain newer events. */
async function replayWhenReached(
  watch: WatchResult,
  request: ApiRequest,
  feed: Pick<CacheFeed, 'revision' | 'waitFor'>,
): Promise<EventMessage> {
  const from = Number(request.query.get('resourceVersion'));
  if (from > 0) await feed.waitFor(from, replayWaitMs);
  await convertHistory(watch, from);
  const interval = replay(watch, from, () => feed.revision);
  return wantsPeerView(request, watch.resource) ? toPeerReplay(interval, watch.resource) : interval;
}

/** Lets a webhook convert the objects of a replay, during which nothing can be awaited. */
async function convertHistory({ resource }: WatchResult, from: number): Promise<void> {
  if (resource.strategy.conversion?.webhook === undefined) return;
  for (;;) {
    const events = resource.cache.eventsAfter(from) ?? [];
    const pending = resource.prepare(
      events.flatMap(({ object, previous }) => [object, ...(previous ? [previous] : [])]),
    );
    if (pending === undefined) return;
    await pending;
  }
}

/**
 * Objects are sent without a copy: they are frozen, and shared with the cache if caller and gateway run in one process.
 */
function toPayload(result: Exclude<ApiResult, WatchResult>, request: ApiRequest): { status: number; body: unknown } {
  switch (result.type) {
    case 'object':
      return { status: result.status, body: result.object };
    case 'list': {
      const { resource, metadata, items } = result;
      const { apiVersion, definition } = resource;
      const isTrimmed = wantsPeerView(request, resource);
      const body = {
        kind: definition.listKind,
        apiVersion,
        metadata,
        items: items.map(({ object }) => (isTrimmed ? toPeerNode(object) : object)),
      };
      return { status: 200, body };
    }
    case 'raw':
      return {
        status: result.status,
        body: (result.headers['content-type'] ?? '').includes('json')
          ? decodeJson(result.body.toString('utf8'))
          : result.body.toString('utf8'),
      };
    case 'stream':
      result.body.destroy();
      throw badRequest('streams are not served on the bus');
  }
}
