import { request } from 'undici';
import { decodeProtobufMessage, openProtobufEnvelope, parseGroupVersion, readFields, schemaFor } from '#api';
import { decodeValue, type JsonValue } from '#machinery';
import { type Harness, startHarness } from '../../../testing/harness';

const protobuf = 'application/vnd.kubernetes.protobuf';
const json = 'application/json';
const partial = ';as=PartialObjectMetadata;g=meta.k8s.io;v=v1';
const configMaps = '/api/v1/namespaces/default/configmaps';

const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const widgets = '/apis/example.com/v1/namespaces/default/widgets';

/** A response in Protobuf as the JSON that it stands for. */
function decode(body: Buffer): Record<string, unknown> {
  const { apiVersion, kind, message } = openProtobufEnvelope(body);
  const { group, version } = parseGroupVersion(apiVersion === '' ? 'v1' : apiVersion);
  return { kind, apiVersion, ...decodeProtobufMessage(message, schemaFor(group, version, kind)) };
}

/** The first field with a number. */
function fieldOf(message: Buffer, wanted: number): Buffer {
  for (const { number, value } of readFields(message)) {
    if (number === wanted && value.type === 'bytes') return value.value;
  }
  throw new Error(`no field ${wanted}`);
}

describe('responses in Protobuf', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
    const labels = { a: 'b' };
    await post(configMaps, { metadata: { name: 'one', labels }, data: { key: 'value' } });
    const names = { plural: 'widgets', kind: 'Widget' };
    const schema = { openAPIV3Schema: { type: 'object' } };
    const versions = [{ name: 'v1', served: true, storage: true, schema }];
    await post(crds, {
      metadata: { name: 'widgets.example.com' },
      spec: { group: 'example.com', scope: 'Namespaced', names, versions },
    });
    while ((await call(widgets, json)).status !== 200) await new Promise((resolve) => setTimeout(resolve, 10));
    await post(widgets, { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'one', labels } });
  });
  afterAll(() => harness.stop());

  const post = (path: string, body: object): Promise<unknown> => harness.call('POST', path, { body });
  const call = async (
    path: string,
    accept: string,
    method: 'GET' | 'DELETE' | 'POST' = 'GET',
    sent?: object,
  ): Promise<{ status: number; type: unknown; body: Buffer }> => {
    const response = await request(`${harness.gateway.url}${path}`, {
      method,
      dispatcher: harness.dispatcher,
      headers: { accept, 'content-type': json, authorization: 'Bearer admin' },
      ...(sent === undefined ? {} : { body: JSON.stringify(sent) }),
    });
    const body = Buffer.from(await response.body.arrayBuffer());
    return { status: response.statusCode, type: response.headers['content-type'], body };
  };

  it.each([
    `${configMaps}/one`,
    configMaps,
    `${configMaps}/none`,
    '/apis/rbac.authorization.k8s.io/v1/clusterroles',
    '/api',
    '/apis',
    '/apis/apps',
    '/apis/apps/v1',
  ])('have the same content as JSON: %s', async (path) => {
    const [binary, text] = await Promise.all([call(path, protobuf), call(path, json)]);
    expect([binary.status, binary.type]).toEqual([text.status, protobuf]);
    const expected = JSON.parse(text.body.toString()) as { kind: string; apiVersion?: string };
    const { group, version } = parseGroupVersion(expected.apiVersion ?? 'v1');
    const schema = schemaFor(group, version, expected.kind);
    expect(decodeValue(decode(binary.body) as JsonValue, schema)).toEqual(
      decodeValue({ apiVersion: '', ...expected }, schema),
    );
  });

  it('have aggregated discovery, but not the version', async () => {
    const aggregated = `${protobuf};g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList`;
    const { type, body } = await call('/api', aggregated);
    expect([type, openProtobufEnvelope(body).kind]).toEqual([aggregated, 'APIGroupDiscoveryList']);
    expect((await call('/version', protobuf)).status).toBe(406);
    expect(await call('/version', `${protobuf},${json}`)).toMatchObject({ status: 200, type: json });
  });

  it('are given to writes, too', async () => {
    const created = await call(configMaps, protobuf, 'POST', { metadata: { name: 'two' } });
    expect([created.status, decode(created.body)]).toMatchObject([
      201,
      { kind: 'ConfigMap', metadata: { name: 'two' } },
    ]);
    const deleted = await call(`${configMaps}/two`, protobuf, 'DELETE');
    expect(decode(deleted.body)).toMatchObject({ kind: 'Status', status: 'Success', details: { name: 'two' } });
  });

  it.each([
    [protobuf, 'ConfigMap'],
    [protobuf + partial, 'PartialObjectMetadata'],
  ])('are watch events with their length before them: %s', async (accept, kind) => {
    const response = await request(`${harness.gateway.url}${configMaps}?watch=true&resourceVersion=0`, {
      dispatcher: harness.dispatcher,
      headers: { accept, authorization: 'Bearer admin' },
    });
    expect(response.headers['content-type']).toBe(`${protobuf};stream=watch`);
    const chunks: Buffer[] = [];
    for await (const chunk of response.body as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      const received = Buffer.concat(chunks);
      if (received.length >= 4 && received.length >= 4 + received.readUInt32BE()) break;
    }
    const received = Buffer.concat(chunks);
    const event = received.subarray(4, 4 + received.readUInt32BE());
    expect(fieldOf(event, 1).toString()).toBe('ADDED');
    expect(openProtobufEnvelope(fieldOf(fieldOf(event, 2), 1))).toMatchObject({ kind });
  });

  it('have the metadata of custom resources, which have no Protobuf message themselves', async () => {
    const object = openProtobufEnvelope((await call(`${widgets}/one`, protobuf + partial)).body);
    expect(object).toMatchObject({ apiVersion: 'meta.k8s.io/v1', kind: 'PartialObjectMetadata' });
    const metadata = decodeProtobufMessage(fieldOf(object.message, 1), schemaFor('', 'v1', 'ObjectMeta'));
    expect(metadata).toMatchObject({ name: 'one', labels: { a: 'b' } });
    for (const [version, field] of [
      ['v1', 2],
      ['v1beta1', 1],
    ] as const) {
      const accept = `${protobuf};as=PartialObjectMetadataList;g=meta.k8s.io;v=${version}`;
      const { message } = openProtobufEnvelope((await call(widgets, accept)).body);
      expect(fieldOf(message, field)).toEqual(object.message);
    }
    expect((await call(`${widgets}/one`, `${protobuf},${json}`)).type).toBe(json);
    expect(await call(`${widgets}/one`, protobuf)).toMatchObject({ status: 406, type: protobuf });
  });

  it('have the metadata of built-in kinds', async () => {
    const metadata = fieldOf(openProtobufEnvelope((await call(`${configMaps}/one`, protobuf)).body).message, 1);
    for (const version of ['v1', 'v1beta1']) {
      const accept = `${protobuf};as=PartialObjectMetadataList;g=meta.k8s.io;v=${version}`;
      const { message } = openProtobufEnvelope((await call(`${configMaps}?labelSelector=a=b`, accept)).body);
      const fields = [...readFields(message)].map(({ number }) => number);
      expect(fields).toEqual([1, 2]);
      expect(fieldOf(fieldOf(message, version === 'v1' ? 2 : 1), 1)).toEqual(metadata);
    }
  });

  it('are refused before anything is written', async () => {
    const refused = await call(configMaps, 'text/html', 'POST', { metadata: { name: 'refused' } });
    expect([refused.status, refused.type]).toEqual([406, json]);
    expect((await call(`${configMaps}/refused`, json)).status).toBe(404);
  });
});
