import { TeamDomains } from '#teams';
import { HostNames } from '../proxy/host-names';
import { type Route, type VirtualHost } from '../table/routing-table';
import { reserveTeamDomains } from './team-domains';

const team = (name: string, domains: string) => ({
  metadata: {
    name,
    labels: { 'nestor.dev/team': name, 'nestor.dev/isolated': 'true' },
    annotations: { 'nestor.dev/domains': domains },
  },
});
const host = (name: string, ...namespaces: string[]): VirtualHost => ({
  name,
  routes: namespaces.map((one) => ({ owner: `${one}/site` }) as Route),
});
const domains = new TeamDomains([
  team('shop', 'shop.example.com,*.shop.test'),
  team('company', 'example.com,www.example.com'),
]);
const hosts = [host('*', 'plain'), host('*.example.com', 'company'), host('api.shop.example.com', 'plain', 'shop')];

it.each([
  ['other.test', ['plain/site']],
  ['shop.test', ['plain/site']],
  ['a.shop.test', []],
  ['www.example.com', ['company/site']],
  ['a.b.example.com', []],
  ['shop.example.com', []],
  ['api.shop.example.com', ['shop/site']],
])('sends requests and TLS connections for %s to %j', (name, owners) => {
  const [listener] = reserveTeamDomains(
    { listeners: [{ port: 443, hosts, streams: hosts }], backends: {} },
    domains,
  ).listeners;
  for (const restricted of [listener!.hosts, listener!.streams!]) {
    const names = new HostNames<VirtualHost>();
    for (const one of restricted) names.set(one.name, one, one.matchesSubdomains === true);
    expect(names.find(name)?.routes.map(({ owner }) => owner)).toEqual(owners);
  }
});
