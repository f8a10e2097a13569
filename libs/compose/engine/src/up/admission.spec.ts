import { resources } from '#api';
import { Shop } from '../engine.fixture';

const needing = (cpus: string) => ({ resources: { reservations: { cpus } } });
const web = (cpus: string, keys = {}) => ({ image: 'web:1', restart: 'always', deploy: needing(cpus), ...keys });

let shop: Shop;

/** web runs, and takes the whole quota. */
beforeEach(async () => {
  shop = new Shop();
  await shop.up({ services: { web: web('1') } });
  const limits = { 'requests.cpu': '1' };
  const metadata = { namespace: 'shop', name: 'full' };
  shop.api.add({
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata,
    spec: { hard: limits },
    status: { used: limits },
  } as never);
});

it('lets a service that stops first take the room of its predecessor', async () => {
  expect(await shop.replacedBy(() => shop.up({ services: { web: web('0.5') } }))).toEqual(['web']);
});

it('refuses a migration that has room only after the service that waits for it has shrunk', async () => {
  const depends_on = { migrate: { condition: 'service_completed_successfully' } };
  const services = { migrate: { image: 'migrate:1', deploy: needing('0.1') }, web: web('0.5', { depends_on }) };
  await expect(shop.up({ services })).rejects.toThrow(/while migrate runs.*nestor compose stop/);
  expect(shop.api.list(resources.jobs)).toEqual([]);
});

it('refuses an update whose new pod must start beside the old one', async () => {
  const deploy = { ...needing('1'), update_config: { order: 'start-first' } };
  await expect(shop.up({ services: { web: web('1', { image: 'web:2', deploy }) } })).rejects.toThrow(
    'while web has an old and a new pod',
  );
});

it('removes a renamed service first, if both do not fit', async () => {
  await shop.up({ services: { site: web('1') } });
  expect(shop.lines.filter((line) => /^Removed deployment|^Service site created/.test(line))).toEqual([
    'Removed deployment/web',
    'Service site created',
  ]);
});
