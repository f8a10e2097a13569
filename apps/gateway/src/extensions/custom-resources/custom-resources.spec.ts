import { type TestResponse, type Harness, startHarness } from '../../testing/harness';

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const free = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const merge = 'application/merge-patch+json';

const definition = (plural: string, kind: string, versions: readonly object[], names: object = {}): object => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.example.com` },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural, kind, ...names },
    versions: versions.map((version, index) => ({
      name: 'v1',
      served: true,
      storage: index === 0,
      schema: { openAPIV3Schema: free },
      ...version,
    })),
  },
});

describe('custom resources', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.stop());

  const until = async (path: string, isDone: (response: TestResponse) => boolean): Promise<TestResponse> => {
    for (;;) {
      const response = await harness.call('GET', path);
      if (isDone(response)) return response;
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  };
  /** Creates a CRD. @returns the path of its resource when it is served */
  const install = async (plural: string, kind: string, ...versions: object[]): Promise<string> => {
    const body = definition(plural, kind, versions.length === 0 ? [{}] : versions);
    const created = await harness.call('POST', definitions, { body });
    expect([created.status, created.body.message]).toEqual([201, undefined]);
    const path = `/apis/example.com/v1/namespaces/default/${plural}`;
    await until(path, ({ status }) => status === 200);
    return path;
  };
  const create = (path: string, kind: string, name: string, content: object = {}): Promise<TestResponse> =>
    harness.call('POST', path, { body: { apiVersion: 'example.com/v1', kind, metadata: { name }, ...content } });

  it('are in discovery, OpenAPI and APIServices as long as their CRD exists', async () => {
    const path = await install('shorts', 'Short');
    const group = '/apis/example.com/v1';
    const names = ({ body }: TestResponse): string[] =>
      ((body?.resources ?? []) as { name: string }[]).map(({ name }) => name);
    expect(names(await harness.call('GET', group))).toContain('shorts');
    expect(JSON.parse((await harness.call('GET', '/openapi/v3')).text).paths).toHaveProperty(['apis/example.com/v1']);
    const openApi = await harness.call('GET', '/openapi/v3/apis/example.com/v1');
    expect(openApi.body.components.schemas).toHaveProperty(['com.example.v1.Short']);
    await until('/apis/apiregistration.k8s.io/v1/apiservices/v1.example.com', ({ status }) => status === 200);
    await create(path, 'Short', 'a');
    await harness.call('DELETE', `${definitions}/shorts.example.com`);
    await until(`${definitions}/shorts.example.com`, ({ status }) => status === 404);
    await until(path, ({ status }) => status === 404);
    expect(
      (await harness.store.range({ key: '/registry/example.com/shorts/', rangeEnd: '/registry/example.com/shorts0' }))
        .kvs,
    ).toEqual([]);
    expect(names(await harness.call('GET', group))).not.toContain('shorts');
  });

  it('may have limits that a double cannot hold, and examples, which OpenAPI leaves out', async () => {
    const size = { type: 'integer', maximum: 'MAX', enum: ['MAX'], example: 1, externalDocs: { url: 'x' } };
    const properties = { size, text: { type: 'string', maxLength: 'MAX', minLength: -1 } };
    const openAPIV3Schema = { type: 'object', properties };
    const body = JSON.stringify(definition('huge', 'Huge', [{ schema: { openAPIV3Schema } }]));
    const created = await harness.call('POST', definitions, { body: body.replaceAll('"MAX"', '9223372036854775807') });
    expect(created.status).toBe(201);
    await until('/apis/example.com/v1/namespaces/default/huge', ({ status }) => status === 200);
    expect((await harness.call('GET', '/openapi/v3')).status).toBe(200);
    const { text } = await harness.call('GET', '/openapi/v3/apis/example.com/v1');
    expect(text).toContain('"enum":[9223372036854775807]');
    const accept = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
    expect((await harness.call('GET', '/openapi/v2', { accept })).status).toBe(200);
  });

  it('lose unknown fields, with a warning or an error', async () => {
    const spec = { type: 'object', properties: { a: { type: 'integer' }, free } };
    const path = await install('pruned', 'Pruned', {
      schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
    });
    const content = { spec: { a: 1, b: 2, free: { c: null } } };
    const created = await create(path, 'Pruned', 'x', content);
    expect(created.body.spec).toEqual({ a: 1, free: { c: null } });
    expect(created.headers['warning']).toContain('unknown field \\"spec.b\\"');
    const strict = await create(`${path}?fieldValidation=Strict`, 'Pruned', 'y', content);
    expect([strict.status, strict.body.message]).toEqual([
      400,
      'Pruned in version "v1" cannot be handled as a Pruned: strict decoding error: unknown field "spec.b"',
    ]);
  });

  it('are converted between versions, which a patch and the managers of fields survive', async () => {
    const path = await install('versioned', 'Versioned', {}, { name: 'v2' });
    await create(path, 'Versioned', 'a', { spec: { a: 1 } });
    const other = path.replace('/v1/', '/v2/');
    const patched = await harness.call('PATCH', `${other}/a`, { body: { spec: { b: 2 } }, contentType: merge });
    expect([patched.body.apiVersion, patched.body.spec]).toEqual(['example.com/v2', { a: 1, b: 2 }]);
    expect((await harness.call('GET', `${path}/a`)).body).toMatchObject({
      apiVersion: 'example.com/v1',
      spec: { b: 2 },
    });
  });

  it('follow changes of their schema, stored ones included', async () => {
    const path = await install('changing', 'Changing');
    await create(path, 'Changing', 'a', { spec: { old: 1 } });
    const properties = { spec: { type: 'object', properties: { size: { type: 'integer', default: 3 } } } };
    const found = await harness.call('GET', `${definitions}/changing.example.com`);
    found.body.spec.versions[0].schema.openAPIV3Schema = { type: 'object', properties };
    expect((await harness.call('PUT', `${definitions}/changing.example.com`, { body: found.body })).status).toBe(200);
    const changed = await until(`${path}/a`, ({ body }) => body.spec.old === undefined);
    expect(changed.body.spec).toEqual({ size: 3 });
  });

  it('evaluate the rules of their schema, also those about changes', async () => {
    const name = { type: 'string', 'x-kubernetes-validations': [{ rule: 'self == oldSelf', message: 'is immutable' }] };
    const rules = [{ rule: 'self.min <= self.max', messageExpression: '"max must be at least %d".format([self.min])' }];
    const number = { type: 'integer' };
    const spec = { type: 'object', properties: { name, min: number, max: number }, 'x-kubernetes-validations': rules };
    const path = await install('ruled', 'Ruled', {
      schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
    });
    const refused = await create(path, 'Ruled', 'a', { spec: { min: 2, max: 1 } });
    expect(refused.body.message).toBe('Ruled.example.com "a" is invalid: spec: Invalid value: max must be at least 2');
    expect((await create(path, 'Ruled', 'a', { spec: { min: 1, max: 2, name: 'x' } })).status).toBe(201);
    const changed = await harness.call('PATCH', `${path}/a`, { body: { spec: { name: 'y' } }, contentType: merge });
    expect(changed.body.message).toBe('Ruled.example.com "a" is invalid: spec.name: Invalid value: "y": is immutable');
  });

  it('have a scale and a status of their own', async () => {
    const scale = {
      specReplicasPath: '.spec.count',
      statusReplicasPath: '.status.count',
      labelSelectorPath: '.status.selector',
    };
    const path = await install('scaled', 'Scaled', { subresources: { status: {}, scale } });
    await create(path, 'Scaled', 'a', { spec: { count: 2 }, status: { count: 9 } });
    const status = { count: 1, selector: 'app=web' };
    await harness.call('PATCH', `${path}/a/status`, { body: { status, spec: { count: 7 } }, contentType: merge });
    const scaled = await harness.call('PATCH', `${path}/a/scale`, {
      body: { spec: { replicas: 5 } },
      contentType: merge,
    });
    expect(scaled.body).toMatchObject({
      kind: 'Scale',
      spec: { replicas: 5 },
      status: { replicas: 1, selector: 'app=web' },
    });
    expect((await harness.call('GET', `${path}/a`)).body).toMatchObject({ spec: { count: 5 }, status: { count: 1 } });
  });

  it('wait for their names if another CRD has them', async () => {
    await install('firsts', 'Taken');
    await harness.call('POST', definitions, { body: definition('seconds', 'Taken', [{}]) });
    const conditionsOf = ({ body }: TestResponse): string[] =>
      ((body.status.conditions ?? []) as { type: string; reason: string }[]).map(
        ({ type, reason }) => `${type}: ${reason}`,
      );
    const second = `${definitions}/seconds.example.com`;
    const waiting = await until(second, (response) => conditionsOf(response).length > 0);
    expect(conditionsOf(waiting)).toEqual(['NamesAccepted: ListKindConflict', 'Established: NotAccepted']);
    await harness.call('DELETE', `${definitions}/firsts.example.com`);
    await until(second, (response) => conditionsOf(response).includes('Established: InitialNamesAccepted'));
  });

  it('cannot be created while their CRD is deleted', async () => {
    const path = await install('ending', 'Ending');
    const held = { metadata: { name: 'held', finalizers: ['example.com/held'] } };
    await harness.call('POST', path, { body: { apiVersion: 'example.com/v1', kind: 'Ending', ...held } });
    await harness.call('DELETE', `${definitions}/ending.example.com`);
    await until(`${path}/held`, ({ body }) => body.metadata.deletionTimestamp !== undefined);
    const refused = await create(path, 'Ending', 'late');
    expect([refused.status, refused.body.message]).toEqual([
      403,
      'ending.example.com "late" is forbidden: create not allowed while custom resource definition is terminating',
    ]);
    await harness.call('PATCH', `${path}/held`, { body: { metadata: { finalizers: null } }, contentType: merge });
    await until(`${definitions}/ending.example.com`, ({ status }) => status === 404);
  });
});
