import { resources } from '#api';
import { convert } from '../../../src/project.fixture';
import { Shop } from '../engine.fixture';
import { ProjectObjects } from '../state/project-objects';
import { withRevisions } from '../state/revisions';

const file = (keys: object) => ({ services: { db: { image: 'db', restart: 'always', ...keys } } });
const withPassword = (password: string) => file({ environment: { PASSWORD: password } });
const templateOf = ({ api }: Shop) => api.get(resources.deployments, 'shop/db')!.spec!.template;
const passwordsOf = ({ api }: Shop) =>
  api
    .list(resources.secrets)
    .flatMap(({ data }) => data!['PASSWORD'] ?? [])
    .map(atob);

let shop: Shop;
beforeEach(() => {
  shop = new Shop();
});

it('keeps variables in a Secret, and replaces the service only when they change', async () => {
  await shop.up(withPassword('sesame $$(A) $$$$'));
  expect(passwordsOf(shop)).toEqual(['sesame $(A) $$']);
  expect(JSON.stringify(templateOf(shop))).not.toContain('sesame');
  expect(await shop.replacedBy(() => shop.up(withPassword('other')))).toEqual(['db']);
  expect(await shop.replacedBy(() => shop.up(withPassword('other')))).toEqual([]);
});

it('shows no digest that the content of a secret alone determines', async () => {
  const other = new Shop();
  const content = { ...file({ secrets: ['key'] }), secrets: { key: { file: __filename } } };
  for (const one of [shop, other]) await one.up(content);
  const [first, second] = [shop, other].map(
    (one) => templateOf(one).metadata?.annotations?.['compose.nestor.dev/files'],
  );
  expect(first).not.toBe(second);
  expect(await shop.replacedBy(() => shop.up(content))).toEqual([]);
});

it('keeps only the Secrets of recent pods and of revisions, and none after down', async () => {
  await shop.up(withPassword('first'));
  const template = templateOf(shop);
  const metadata = { namespace: 'shop', name: 'db-1', labels: template.metadata?.labels };
  const revision = { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec: { template } };
  shop.api.add(revision);
  for (let count = 1; count <= 20; count++) await shop.up(withPassword(String(count)));
  expect(passwordsOf(shop).sort()).toEqual(['19', '20', 'first']);
  await shop.down(file({}));
  expect(shop.api.list(resources.secrets)).toEqual([]);
});

it('fails with the reason why a load balancer has no address', async () => {
  const content = file({ scale: 2, ports: ['80:80'], 'x-nestor': { public: true } });
  await shop.up(content);
  await shop.api.client.create(resources.events, {
    metadata: { namespace: 'shop', name: 'failed' },
    involvedObject: { uid: shop.api.get(resources.services, 'shop/db-published')?.metadata?.uid },
    type: 'Warning',
    reason: 'SyncLoadBalancerFailed',
    message: 'port 80/TCP is used',
  });
  await expect(shop.up(content)).rejects.toThrow('the ports of db are not published: port 80/TCP is used');
});

describe('a project that an older version has deployed', () => {
  const keys = { volumes: ['./data:/data'], environment: { PASSWORD: 'sesame' } };

  beforeEach(async () => {
    // For this file, `convert` gives the workload that older versions applied.
    const { services } = convert(JSON.stringify(file(keys)), { namespace: 'shop', isManaged: false });
    const objects = new ProjectObjects(shop.api.client, shop.api.clock, 'shop', 'shop', ['compose.yaml']);
    for (const { workload } of withRevisions(services, new Map())) await objects.apply(workload);
  });

  it('keeps its containers, with notes', async () => {
    expect(await shop.replacedBy(() => shop.up(file(keys)))).toEqual([]);
    expect(shop.lines.join('\n')).toMatch(/data stays on the node.*to move it[^]*viewers can read its variables/);
  });

  it.each([
    ['an update', () => shop.up(file({ ...keys, image: 'db:2' }))],
    ['down', () => shop.down(file(keys), { volumes: true })],
  ])('keeps its path of the node after %s', async (_, change) => {
    const before = templateOf(shop).spec?.volumes;
    expect(before?.[0]).toHaveProperty('hostPath');
    await change();
    await shop.up(file(keys), { accept: ['downgrade:db'] });
    expect(templateOf(shop).spec?.volumes).toEqual(before);
    expect(passwordsOf(shop)).toEqual(['sesame']);
  });
});
