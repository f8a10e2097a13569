import { convert, load } from '../../../src/project.fixture';
import { findOriginalAddresses } from './original-addresses';

const names = { name: 'fix', project: 'shop', originalNamespace: 'shop', projectNames: [], images: [] };
const copy = { ...names, directory: '/fix', ownsDirectory: true };
const file = (value: string): string =>
  JSON.stringify({
    services: { web: { image: 'web', environment: { URL: value } }, api: { image: 'api', ports: ['8080:80'] } },
  });

it.each([
  ['http://localhost:8080/v1', 'localhost:8080'],
  ['postgres://shop:hidden@host.docker.internal:8080/shop', 'host.docker.internal:8080'],
  ['http://api.shop.localhost', 'api.shop.localhost'],
  ['api.shop.svc.cluster.local:80', 'api.shop.svc.cluster.local'],
  ['http://api.shop:80', 'api.shop'],
])('finds the address of the original in %s', (value, address) => {
  expect(findOriginalAddresses(load(file(value)), copy, [])).toMatchObject([
    { name: 'original-address:web.URL', harm: expect.stringContaining(`the address ${address},`) as unknown },
  ]);
});

it.each(['http://api:80', 'localhost:80', '0.0.0.0:8080', 'http://api.fix.shop.localhost', 'https://api.shop.com'])(
  'finds no risk in %s',
  (value) => {
    expect(findOriginalAddresses(load(file(value)), copy, [])).toEqual([]);
  },
);

it.each(['pre_start', 'post_start', 'pre_stop'])('finds the address in a variable of a %s hook', (key) => {
  const hook = { command: ['migrate'], environment: { URL: 'http://web.shop.localhost' } };
  const project = load(JSON.stringify({ services: { web: { image: 'web', [key]: [hook] } } }));
  expect(findOriginalAddresses(project, copy, [])).toMatchObject([{ name: 'original-address:web.URL' }]);
});

it('does not ask again for an address that the copy already has', () => {
  const content = file('http://localhost:8080');
  const { objects, services } = convert(content);
  const owned = [...objects, ...services.map(({ workload }) => workload)];
  expect(findOriginalAddresses(load(content), copy, owned)).toEqual([]);
});
