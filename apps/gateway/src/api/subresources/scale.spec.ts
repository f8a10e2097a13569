import { type Harness, startHarness } from '../../testing/harness';

const deployments = '/apis/apps/v1/namespaces/default/deployments';
const apply = 'application/apply-patch+yaml';

function deployment(name: string): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { replicas: 1, selector: { matchLabels: labels }, template },
  };
}

function scale(name: string, replicas: number): object {
  return { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name }, spec: { replicas } };
}

interface Owner {
  manager: string;
  operation: string;
  apiVersion: string;
  subresource?: string;
  time?: string;
  fieldsV1: { 'f:spec'?: Record<string, unknown> };
}

describe('apply to scale', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.stop());

  const applyTo = (path: string, body: object, query: string) =>
    harness.call('PATCH', `${path}?${query}`, { body, contentType: apply });
  const ownersOf = async (name: string): Promise<string[]> => {
    const { body } = await harness.call('GET', `${deployments}/${name}`);
    const owners = (body as { metadata: { managedFields: Owner[] } }).metadata.managedFields;
    return owners
      .filter(({ fieldsV1 }) => fieldsV1['f:spec']?.['f:replicas'] !== undefined)
      .map((owner) => `${owner.manager} ${owner.operation} ${owner.apiVersion} ${owner.subresource ?? ''}`.trim());
  };

  it("conflicts with the manager that applied the workload's replicas", async () => {
    await applyTo(`${deployments}/a`, deployment('a'), 'fieldManager=author');
    const refused = await applyTo(`${deployments}/a/scale`, scale('a', 3), 'fieldManager=scaler');
    expect(refused.status).toBe(409);
    expect(refused.body.details.causes).toEqual([
      { reason: 'FieldManagerConflict', message: expect.stringContaining('"author"'), field: '.spec.replicas' },
    ]);
    expect(await ownersOf('a')).toEqual(['author Apply apps/v1']);
  });

  it('takes over only the replicas when forced', async () => {
    await applyTo(`${deployments}/b`, deployment('b'), 'fieldManager=author');
    const response = await applyTo(`${deployments}/b/scale`, scale('b', 3), 'fieldManager=scaler&force=true');
    expect(response.body).toMatchObject({ kind: 'Scale', spec: { replicas: 3 } });
    expect(await ownersOf('b')).toEqual(['scaler Apply apps/v1 scale']);
    const { body } = await harness.call('GET', `${deployments}/b`);
    expect(body.spec.replicas).toBe(3);
    const author = (body.metadata.managedFields as Owner[]).find(({ manager }) => manager === 'author');
    expect(author?.fieldsV1['f:spec']).toHaveProperty('f:template');
  });

  it('shares ownership of equal values', async () => {
    await applyTo(`${deployments}/c`, deployment('c'), 'fieldManager=author');
    expect((await applyTo(`${deployments}/c/scale`, scale('c', 1), 'fieldManager=scaler')).status).toBe(200);
    expect(await ownersOf('c')).toEqual(['author Apply apps/v1', 'scaler Apply apps/v1 scale']);
  });

  it('leaves 0 replicas without a manager', async () => {
    await harness.call('POST', deployments, { body: deployment('e') });
    expect(await ownersOf('e')).toHaveLength(1);
    await harness.call('PUT', `${deployments}/e/scale`, { body: scale('e', 0) });
    expect(await ownersOf('e')).toEqual([]);
    await harness.call('PUT', `${deployments}/e/scale`, { body: scale('e', 2) });
    expect(await ownersOf('e')).toEqual([expect.stringMatching(/ Update apps\/v1 scale$/)]);
    const { body } = await harness.call('GET', `${deployments}/e`);
    const scaled = (body.metadata.managedFields as Owner[]).filter(({ subresource }) => subresource === 'scale');
    expect(scaled.map(({ time }) => time)).toEqual([undefined]);
  });

  it('requires a Scale', async () => {
    await harness.call('POST', deployments, { body: deployment('d') });
    const response = await applyTo(`${deployments}/d/scale`, deployment('d'), 'fieldManager=scaler');
    expect(response.body.message).toBe('invalid object type: apps/v1, Kind=Deployment');
  });
});
