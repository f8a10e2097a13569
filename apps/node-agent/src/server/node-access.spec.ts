import { type IncomingMessage } from 'node:http';
import { serviceUnavailable } from '#machinery';
import { type Action } from '#serving/access';
import { NodeAccess } from './node-access';

/** Access for a client that may do what `allowed` says: `get metrics`. Records what was asked. */
function setUp(allowed: readonly string[] = []) {
  const asked: string[] = [];
  const isAllowed = async (_user: object, { resourceAttributes }: Action): Promise<boolean> => {
    const { verb, resource, subresource, name } = resourceAttributes ?? {};
    expect([resource, name]).toEqual(['nodes', 'n1']);
    asked.push(`${verb} ${subresource}`);
    return allowed.includes(`${verb} ${subresource}`);
  };
  const authenticate = () => Promise.resolve({ username: 'reader' });
  return { asked, access: new NodeAccess({ nodeName: 'n1' }, { authenticate, isAllowed }) };
}

const request = (url: string, method = 'GET') => ({ url, method, socket: {}, headers: {} }) as IncomingMessage;

test.each([
  ['/metrics', 'get metrics'],
  ['/metrics/cadvisor?x=/pods', 'get metrics'],
  ['/stats/summary', 'get stats'],
  ['/logs/syslog', 'get log'],
  ['/healthz', 'get healthz', 'get proxy'],
  ['/pods', 'get pods', 'get proxy'],
  ['/configz', 'get configz', 'get proxy'],
  ['/containerLogs/default/web/main', 'get proxy'],
  ['/metricsx', 'get proxy'],
  ['/constructor', 'get proxy'],
])('%s requires one of %s', async (path, ...wanted) => {
  const { access, asked } = setUp();
  await expect(access.admit(request(path))).rejects.toMatchObject({ code: 403 });
  expect(asked).toEqual(wanted);
  await setUp([wanted.at(-1)!]).access.admit(request(path));
});

test('streams require `create`', async () => {
  const reader = setUp(['get proxy']);
  await reader.access.admit(request('/exec/default/web/main'));
  await expect(reader.access.admitStream(request('/exec/default/web/main'))).rejects.toMatchObject({ code: 403 });
  await setUp(['create proxy']).access.admitStream(request('/exec/default/web/main'));
});

test('responds with 500 if the API cannot decide', async () => {
  const access = new NodeAccess(
    { nodeName: 'n1' },
    {
      authenticate: () => Promise.resolve({ username: 'reader' }),
      isAllowed: () => Promise.reject(serviceUnavailable('no gateway')),
    },
  );
  await expect(access.admit(request('/metrics'))).rejects.toMatchObject({
    code: 500,
    message: 'Authorization error (user=reader, verb=get, resource=nodes, subresource=metrics)',
  });
});
