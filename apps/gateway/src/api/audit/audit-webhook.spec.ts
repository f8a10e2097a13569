import { once } from 'node:events';
import http from 'node:http';
import { type AddressInfo } from 'node:net';
import { type ClusterAccess } from '#client';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { type AuditWebhookOptions } from '../../config';
import { startWebhookServer, type WebhookServerFixture } from '../../testing/webhook-server';
import { AuditWebhook } from './audit-webhook';

describe('AuditWebhook', () => {
  const batches: number[][] = [];
  let server: WebhookServerFixture;
  const refusing = http.createServer((_, response) => response.writeHead(503).end());
  let refusingUrl = '';
  let arrived: () => void = () => undefined;
  /** The number of events of each loss. */
  const losses: number[] = [];

  beforeAll(async () => {
    server = await startWebhookServer((_, list) => {
      const { kind, items } = list as { kind: string; items: number[] };
      if (kind === 'EventList') batches.push(items);
      arrived();
      return {};
    });
    await once(refusing.listen(0, '127.0.0.1'), 'listening');
    refusingUrl = `http://127.0.0.1:${(refusing.address() as AddressInfo).port}`;
  });
  afterAll(async () => {
    refusing.close();
    await server.stop();
  });
  beforeEach(() => {
    batches.length = losses.length = 0;
  });

  const create = (clock: FakeClock, more: Partial<AuditWebhookOptions> = {}, url = server.url): AuditWebhook => {
    const access: ClusterAccess = {
      context: '',
      reload: () => Promise.resolve(access),
      server: url,
      ca: Buffer.from(server.caBundle, 'base64').toString(),
    };
    const options = { bufferSize: 10, maxBatchSize: 2, maxBatchWaitMs: 1000, initialBackoffMs: 1000, kubeconfig: '' };
    return new AuditWebhook(access, { ...options, ...more }, clock, silentLogger(), (events) => losses.push(events));
  };
  const arrival = (): Promise<void> => new Promise((resolve) => (arrived = resolve));

  it('sends full batches at once, and others after a while', async () => {
    const clock = new FakeClock();
    const webhook = create(clock);
    let next = arrival();
    for (const event of ['1', '2']) webhook.append(event);
    await next;
    next = arrival();
    webhook.append('3');
    await clock.advance(1000);
    await next;
    expect(batches).toEqual([[1, 2], [3]]);
    await webhook.close();
  });

  it('sends what waits when it is closed', async () => {
    const webhook = create(new FakeClock());
    webhook.append('1');
    await webhook.close();
    expect([batches, losses]).toEqual([[[1]], []]);
  });

  it('continues after its timer has fired without events', async () => {
    const clock = new FakeClock();
    const webhook = create(clock);
    for (const event of ['1', '2', '3']) webhook.append(event);
    while (batches.length < 2) await arrival();
    await (webhook as unknown as { readonly sending?: Promise<void> }).sending;
    await clock.advance(1000);
    const next = arrival();
    for (const event of ['4', '5']) webhook.append(event);
    await next;
    expect(batches).toEqual([[1, 2], [3], [4, 5]]);
    await webhook.close();
  });

  it('closes without events', async () => {
    await create(new FakeClock()).close();
    expect([batches, losses]).toEqual([[], []]);
  });

  it('counts the events that do not fit, or that nobody accepts', async () => {
    const webhook = create(new FakeClock(), { bufferSize: 3, maxBatchSize: 5 }, refusingUrl);
    for (const event of ['1', '2', '3', '4']) webhook.append(event);
    expect(losses).toEqual([1]);
    await webhook.close();
    expect(losses).toEqual([1, 3]);
  });

  it('gives up all events if the webhook fails while it is closed', async () => {
    const webhook = create(new FakeClock(), {}, refusingUrl);
    for (const event of ['1', '2', '3', '4', '5']) webhook.append(event);
    await webhook.close();
    expect(losses).toEqual([5]);
  });
});
