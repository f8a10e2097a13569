import { type Harness, configMap, configMaps, startHarness } from '../../testing/harness';

describe('validation of metadata', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.stop());

  const create = (metadata: object) => harness.call('POST', configMaps, { body: { metadata } });

  it('rejects a deletion grace period set by the client', async () => {
    await harness.call('POST', configMaps, { body: configMap('alive') });
    const metadata = { name: 'alive', deletionGracePeriodSeconds: 3, creationTimestamp: '2001-01-01T00:00:00Z' };
    const response = await harness.call('PUT', `${configMaps}/alive`, { body: { metadata } });
    expect(response.status).toBe(422);
    expect(response.body.message).toBe(
      'ConfigMap "alive" is invalid: metadata.deletionGracePeriodSeconds: Invalid value: 3: field is immutable',
    );
  });

  it('accepts updates without fields that the server sets', async () => {
    await harness.call('POST', configMaps, { body: configMap('plain') });
    const response = await harness.call('PUT', `${configMaps}/plain`, { body: configMap('plain', { a: '1' }) });
    expect(response.status).toBe(200);
  });

  it('rejects new objects with a resourceVersion, unless it is not a number', async () => {
    expect((await create({ name: 'versioned', resourceVersion: '7' })).status).toBe(500);
    expect((await create({ name: 'versioned', resourceVersion: 'abc' })).status).toBe(201);
  });

  it.each([
    [{ finalizers: ['Bad Name/x'] }, 'metadata.finalizers'],
    [{ finalizers: ['noslash'] }, 'metadata.finalizers[0]'],
    [{ labels: { 'a/b/c': 'v' } }, 'metadata.labels'],
  ])('rejects %j', async (metadata, field) => {
    const response = await create({ name: 'refused', ...metadata });
    expect(response.body.details.causes).toEqual([expect.objectContaining({ field })]);
  });

  it('names the invalid label key', async () => {
    const response = await create({ name: 'refused', labels: { 'a/b/c': 'v' } });
    expect(response.body.message).toContain('"a/b/c": a valid label key must consist of');
  });
});
