import { Server } from 'node:net';
import { networkInterfaces } from 'node:os';
import { systemClock } from '#machinery';
import { Registry, silentLogger } from '#telemetry';
import { createDataPlane } from './controller/create-data-plane';
import { planes } from './testing/nginx-plane';
import { ask, type Echo, loopback, ProxyLab, route } from './testing/proxy-lab';

const hasIpv6 = Object.values(networkInterfaces()).some((list) => list?.some(({ address }) => address === '::1'));

(hasIpv6 ? describe : describe.skip).each(planes)('%s on IPv4 and IPv6', (_, create) => {
  let lab: ProxyLab;
  const clientOf = async (host: string, path: string, headers = {}): Promise<unknown> => {
    const { status, body } = await lab.get(path, { host, headers: { host: 'a.test', ...headers } });
    return status === 200 ? (JSON.parse(body) as Echo).headers['x-forwarded-for'] : status;
  };

  beforeAll(async () => {
    lab = new ProxyLab({ host: '::', edge: { forwardedHeadersFrom: [loopback] } }, undefined, create);
    const routes = [route('/'), route('/private', { allowedClients: ['127.0.0.0/8'] })];
    await lab.serve([await lab.backend()], { hosts: ['a.test', 'b.test'].map((name) => ({ name, routes })) });
  });
  afterAll(() => lab.stop());

  it('reports and admits clients by their plain addresses', async () => {
    expect([await clientOf(loopback, '/'), await clientOf('::1', '/')]).toEqual([loopback, '::1']);
    expect([await clientOf(loopback, '/private'), await clientOf('::1', '/private')]).toEqual([loopback, 403]);
  });

  it('trusts a proxy by its IPv4 address', async () => {
    const headers = { 'x-forwarded-for': '192.0.2.7' };
    expect([await clientOf(loopback, '/', headers), await clientOf('::1', '/', headers)]).toEqual(['192.0.2.7', '::1']);
  });
});

it('listens on IPv4 if the kernel has no IPv6', async () => {
  const listen = jest.spyOn(Server.prototype, 'listen').mockImplementationOnce(function (this: Server) {
    process.nextTick(() => this.emit('error', Object.assign(new Error('no IPv6'), { code: 'EAFNOSUPPORT' })));
    return this;
  });
  const dependencies = { clock: systemClock, logger: silentLogger(), metrics: new Registry() };
  const plane = await createDataPlane('builtin', { host: '::', ports: new Map([[80, 0]]), drainMs: 0 }, dependencies);
  await plane.apply({ listeners: [{ port: 80, hosts: [] }], backends: {} });
  const { status } = await ask({ host: loopback, port: plane.portOf(80), agent: false }).finally(() => plane.stop());
  expect([status, listen.mock.lastCall]).toEqual([404, [0, '0.0.0.0']]);
});
