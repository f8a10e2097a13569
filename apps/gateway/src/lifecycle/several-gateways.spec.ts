import { type EventMessage, eventSubject } from '#bus';
import { createBusClient } from '#client';
import { type LeaderElector } from '#controller';
import { systemClock } from '#machinery';
import { request } from 'undici';
import { type TestResponse, type Gateways, configMap, configMaps, startGateways } from '../testing/harness';

/** An elector whose leader is set by the test. */
class Appointed implements LeaderElector {
  private term = new AbortController();
  private lead: ((signal: AbortSignal, since: number) => Promise<void>) | undefined;
  private leading: Promise<void> = Promise.resolve();

  run(lead: (signal: AbortSignal, since: number) => Promise<void>): Promise<void> {
    this.lead = lead;
    return Promise.resolve();
  }

  begin(): void {
    this.term = new AbortController();
    this.leading = this.lead?.(this.term.signal, 0) ?? Promise.resolve();
  }

  async stop(): Promise<void> {
    this.term.abort(new Error('stopped'));
    await this.leading;
  }
}

const itemsOf = <T>(response: TestResponse): T[] => (response.body as { items: T[] }).items;
interface Named {
  readonly metadata: { readonly name: string };
}

const namesOf = ({ events }: EventMessage): string[] => events.map(({ object }) => object.metadata?.name ?? '');

describe('two gateways on one store', () => {
  let set: Gateways;
  const electors: Appointed[] = [];
  const [a, b] = [0, 1];
  const call = (gateway: number, ...args: Parameters<Gateways['gateways'][0]['call']>) =>
    set.gateways[gateway]!.call(...args);

  beforeAll(async () => {
    const publisherElector = (): LeaderElector => {
      const elector = new Appointed();
      electors.push(elector);
      return elector;
    };
    set = await startGateways(2, { publisherElector, advertise: '192.0.2.1' });
  });
  afterAll(() => set.stop());

  it('create the default objects once', async () => {
    const namespaces = itemsOf<Named>(await call(a, 'GET', '/api/v1/namespaces'));
    expect(namespaces.map(({ metadata }) => metadata.name)).toEqual([
      'default',
      'kube-node-lease',
      'kube-public',
      'kube-system',
    ]);
    const roles = (await call(b, 'GET', '/apis/rbac.authorization.k8s.io/v1/clusterroles')).body.items;
    expect(roles.length).toBeGreaterThan(50);
    expect((await call(b, 'GET', '/api/v1/namespaces/default/services')).body.items).toHaveLength(1);
  });

  it("show each other's writes immediately", async () => {
    for (let i = 0; i < 20; i++) {
      expect((await call(i % 2, 'POST', configMaps, { body: configMap(`both-${i}`) })).status).toBe(201);
      expect((await call((i + 1) % 2, 'GET', `${configMaps}/both-${i}`)).status).toBe(200);
    }
  });

  it('never allocate an address or node port twice', async () => {
    const create = (i: number) =>
      call(i % 2, 'POST', '/api/v1/namespaces/default/services', {
        body: { metadata: { name: `s-${i}` }, spec: { type: 'NodePort', ports: [{ port: 80 }] } },
      });
    const responses = await Promise.all(Array.from({ length: 100 }, (_, i) => create(i)));
    expect(responses.map(({ status }) => status)).toEqual(Array(100).fill(201));
    expect(new Set(responses.map(({ body }) => body.spec.clusterIP as string)).size).toBe(100);
    expect(new Set(responses.map(({ body }) => body.spec.ports[0].nodePort as number)).size).toBe(100);
  });

  it('never exceed a quota together, whenever its usage is counted', async () => {
    const namespace = '/api/v1/namespaces/limited';
    const status = `${namespace}/resourcequotas/q/status`;
    const hard = { 'count/configmaps': '20' };
    await call(a, 'POST', '/api/v1/namespaces', { body: { metadata: { name: 'limited' } } });
    const body = { metadata: { name: 'q' }, spec: { hard } };
    await call(a, 'POST', `${namespace}/resourcequotas`, { body });
    // Does the same as the controller.
    const count = async (): Promise<number> => {
      const quota = (await call(b, 'GET', status)).body as object;
      const found = itemsOf(await call(b, 'GET', `${namespace}/configmaps`)).length;
      await call(b, 'PUT', status, { body: { ...quota, status: { hard, used: { 'count/configmaps': `${found}` } } } });
      return found;
    };
    await count();
    await call(a, 'GET', status);
    let isBusy = true;
    const counting = (async () => {
      while (isBusy) await count();
    })();
    const responses = await Promise.all(
      Array.from({ length: 100 }, (_, i) =>
        call(i % 2, 'POST', `${namespace}/configmaps`, { body: { metadata: { name: `c-${i}` } } }),
      ),
    );
    isBusy = false;
    await counting;
    expect(responses.filter(({ status: code }) => code === 201)).toHaveLength(20);
    expect(responses.find(({ status: code }) => code !== 201)?.body).toMatchObject({
      code: 403,
      message: expect.stringMatching(
        /^configmaps "c-\d+" is forbidden: exceeded quota: q, requested: count\/configmaps=1, used: count\/configmaps=20, limited: count\/configmaps=20$/,
      ) as string,
    });
    expect(await count()).toBe(20);
  });

  it("continue each other's paged lists and watches", async () => {
    const first = await call(a, 'GET', `${configMaps}?limit=5`);
    await call(b, 'POST', configMaps, { body: configMap('both-00-later') });
    const second = await call(b, 'GET', `${configMaps}?limit=500&continue=${first.body.metadata.continue}`);
    expect(second.status).toBe(200);
    expect(second.body.metadata.resourceVersion).toBe(first.body.metadata.resourceVersion);
    const names = itemsOf<Named>(second).map(({ metadata }) => metadata.name);
    expect(names).not.toContain('both-00-later');

    const from = first.body.metadata.resourceVersion as string;
    const watch = await request(`${set.gateways[b]!.gateway.url}${configMaps}?watch=1&resourceVersion=${from}`, {
      dispatcher: set.gateways[b]!.dispatcher,
      headers: { authorization: 'Bearer admin' },
    });
    const event = await new Promise<string>((resolve) =>
      watch.body.once('data', (chunk: Buffer) => resolve(chunk.toString())),
    );
    watch.body.destroy();
    expect(JSON.parse(event.split('\n')[0] ?? '')).toMatchObject({
      type: 'ADDED',
      object: { metadata: { name: 'both-00-later' } },
    });
  });

  it('publish all changes on takeover, or leave a visible gap', async () => {
    const heard: EventMessage[] = [];
    const subscription = set.bus.subscribe(eventSubject('', 'configmaps'), ({ payload }) => {
      heard.push(payload as EventMessage);
    });
    electors[a]!.begin();
    await call(b, 'POST', configMaps, { body: configMap('while-a-publishes') });
    await until(() => heard.some((message) => namesOf(message).includes('while-a-publishes')));
    await electors[a]!.stop();
    // No gateway publishes now.
    await call(a, 'POST', configMaps, { body: configMap('between') });
    await call(b, 'GET', `${configMaps}/between`);
    electors[b]!.begin();
    await until(() => heard.some((message) => namesOf(message).includes('between')));
    // Both publish now.
    electors[a]!.begin();
    await call(b, 'POST', configMaps, { body: configMap('from-both') });
    await until(() => heard.filter((message) => namesOf(message).includes('from-both')).length === 2);
    expectNoHoles(heard);
    subscription.close();
  });

  it('answer replays whichever gateway publishes', async () => {
    const client = createBusClient({
      ...{ bus: set.bus, user: 'admin', userAgent: 'test/1' },
      ...{ clock: systemClock, random: Math.random },
    });
    const replay = (from: number) =>
      client.raw({ method: 'GET', path: `/api/v1/configmaps?watch=true&resourceVersion=${from}` });
    const { body } = await call(a, 'POST', configMaps, { body: configMap('replayed') });
    const from = Number(body.metadata.resourceVersion) - 1;
    for (let i = 0; i < 4; i++) {
      const message = (await replay(from)) as unknown as EventMessage;
      expect(message.prev).toBe(from);
      expect(namesOf(message)).toContain('replayed');
    }
  });

  it('point default/kubernetes to the live gateways', async () => {
    const live = async (): Promise<string[]> => {
      const { kvs } = await set.store.range({ key: '/registry/masterleases/', rangeEnd: '/registry/masterleases0' });
      expect(kvs.every(({ lease }) => lease > 0n)).toBe(true);
      return kvs.map(({ key }) => key.slice('/registry/masterleases/'.length)).sort();
    };
    const ports = set.gateways.map(({ gateway }) => gateway.port);
    expect(await live()).toEqual(ports.map((port) => `192.0.2.1:${port}`).sort());
    await set.gateways[b]!.gateway.stop();
    expect(await live()).toEqual([`192.0.2.1:${ports[a]}`]);
    const endpoints = (await call(a, 'GET', '/api/v1/namespaces/default/endpoints/kubernetes')).body as object;
    expect(endpoints).toMatchObject({ subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: ports[a] }] }] });
    const slices = itemsOf<{ ports: { port: number }[] }>(
      await call(a, 'GET', '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'),
    );
    expect(slices.map((slice) => slice.ports[0]?.port)).toEqual([ports[a]]);
  });
});

/** Expects that a reader of these intervals misses no event, in whatever order they arrive. */
function expectNoHoles(messages: readonly EventMessage[]): void {
  const revisions = new Set(messages.flatMap(({ events }) => events.map(({ revision }) => revision)));
  for (const { prev, rev, events } of messages) {
    const claimed = new Set(events.map(({ revision }) => revision));
    for (const revision of revisions) {
      if (revision > prev && revision <= rev) expect(claimed).toContain(revision);
    }
  }
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setImmediate(resolve));
}
