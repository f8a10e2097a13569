import { serverDirectory } from '#cluster';
import { type ServerStatus } from '#servers-api/operations';
import { type Observations } from './observations';
import { findProblems } from './problems';

const member = { leader: 1n, size: 79, errors: [] };
const down = (name: string) => ({ name, address: '', error: 'it does not respond' });

function server(name: string, more: Partial<ServerStatus> = {}): ServerStatus {
  const certificate = { name: 'gateway', expires: '2030-01-01T00:00:00Z' };
  const empty = { address: '', time: 0, startedAt: 0, processes: [], sections: {}, problems: [] };
  return { ...empty, name, version: '1.0.0', storeQuotaBytes: 100, certificate, ...more };
}

function find(seen: Partial<Observations>) {
  const api = { nodes: [], unavailableApis: [], volumes: [] };
  const healthy = { servers: [server('a')], members: new Map([['a', member]]), learners: [], api };
  return findProblems({ ...healthy, ...seen }, serverDirectory('/data'));
}

const node = { name: 'a', address: '', ready: true, message: '', pressure: ['DiskPressure'] };
const volumes = ['a', 'b', 'c'].map((name) => ({ name, node: name, path: '', isBound: name !== 'c' }));
const exited = { name: 'store', restarts: 3, problem: 'it exited' } as const;

it.each<[string, Partial<Observations>]>([
  ['df -h', { api: { nodes: [node], unavailableApis: [], volumes: [] } }],
  ['restore <backup> --node b', { api: { nodes: [{ ...node, pressure: [] }], unavailableApis: [], volumes } }],
  [
    'kubectl delete node a',
    { api: { nodes: [{ ...node, pressure: [], isFormerServer: true }], unavailableApis: [], volumes: [] } },
  ],
  [
    'kubectl delete node b',
    { api: { nodes: [{ ...node, name: 'b', ready: false, pressure: [] }], unavailableApis: [], volumes: [] } },
  ],
  ['STORE_QUOTA_BYTES=200', { members: new Map([['a', { ...member, size: 80 }]]) }],
  ['alarm disarm', { members: new Map([['a', { ...member, errors: ['memberID:1 alarm:NOSPACE '] }]]) }],
  ['nestor server repair', { servers: [server('a'), server('b', { processes: [exited] })] }],
  ['nestor server remove b', { servers: [server('a'), down('b')] }],
])('names %s as the next step', (command, seen) => {
  expect(find(seen).problems.map(({ nextStep }) => nextStep)).toEqual([expect.stringContaining(command)]);
});

it('reports a lost majority first, without its symptoms', () => {
  const survivor = server('a', {
    processes: [{ name: 'store', pid: 1, restarts: 1, problem: 'no leader' }],
    sections: { backup: { lines: [], problems: ['cannot read'], isUnread: true } },
  });
  const { problems, unchecked } = find({
    servers: [survivor, down('b'), down('c')],
    members: new Map([['a', { ...member, leader: 0n }]]),
    api: { error: 'timed out' },
  });
  expect(problems.map(({ id }) => id)).toEqual(['store/majority', 'unreachable/b', 'unreachable/c']);
  expect(problems[0]?.nextStep).toContain('nestor server recover');
  expect(unchecked).toEqual(expect.arrayContaining(['nodes/', 'backup/']));
});

const damaged = (name: string) =>
  server(name, {
    processes: [exited],
    sections: { membership: { lines: [], problems: ['damaged'], nextStep: 'repair', isStoreDamaged: true } },
  });

it.each([
  ['no store is intact', [damaged('a'), damaged('b'), damaged('c')], /^run nestor server recover --from-backup/],
  ['one store is intact', [damaged('a'), server('b'), damaged('c')], /^run nestor server recover on b$/],
  ['a majority may be intact', [damaged('a'), server('b'), down('c')], /^start the servers .* recover on b$/],
  ['the last intact store may be down', [damaged('a'), damaged('b'), down('c')], /^start the servers .*--from-backup/],
])('advises no repair without a majority, if %s', (_, servers, step) => {
  const responding = servers.filter((one) => 'processes' in one && one.processes.length === 0);
  const members = new Map(responding.map(({ name }) => [name, { ...member, leader: 0n }]));
  const { problems } = find({ servers, members, api: { error: 'timed out' } });
  const steps = problems.filter(({ id }) => !id.startsWith('unreachable/')).map(({ nextStep }) => nextStep);
  expect([...new Set(steps)]).toEqual([expect.stringMatching(step)]);
});

it('advises the repair of a damaged store once, while the others have a leader', () => {
  expect(find({ servers: [server('a'), damaged('b')] }).problems).toMatchObject([{ nextStep: 'repair' }]);
});

it('reports a failed backup once for all servers, with an ID that outlasts the next attempt', () => {
  const failing = (text: string) =>
    find({ servers: ['a', 'b'].map((name) => server(name, { sections: { backup: { lines: [], problems: [text] } } })) })
      .problems;
  const [first] = failing('the backup of 2027-01-01T03:00:00Z on a failed: timeout');
  expect(failing('the backup of 2027-01-01T04:00:00Z on b failed: refused')).toMatchObject([{ id: first?.id }]);
});

it('compares shared settings, and ignores keys of one machine and servers of older versions', () => {
  const digests = { logLevel: 'x', runtime: 'x', 'components.node-agent.MAX_PODS': 'x' };
  const report = (details: object) => ({ sections: { settings: { lines: [], problems: [], details } } });
  const { problems } = find({
    servers: [server('a', report({ digests })), server('b', report({ digests: {} })), server('c')],
  });
  expect(problems.map(({ summary }) => summary)).toEqual(['logLevel in cluster.yaml differs between (a) and (b)']);
});

it.each([
  ['logLevel', 'run nestor server config set logLevel=<value>'],
  ['components.gateway.ENCRYPTION_PROVIDER_CONFIG', 'give it the same value in cluster.yaml'],
])('advises a step that works if servers differ in %s', (key, advice) => {
  const servers = ['a', 'b'].map((name) =>
    server(name, { sections: { settings: { lines: [], problems: [], details: { digests: { [key]: name } } } } }),
  );
  expect(find({ servers }).problems).toMatchObject([{ nextStep: expect.stringContaining(advice) }]);
});

it.each([
  [31, 'the CA is down', false, []],
  [29, 'the CA is down', false, ['its renewal fails: the CA is down']],
  [29, undefined, false, []],
  [13, undefined, false, ['shop/tls expires at']],
  [-1, undefined, true, ['shop/tls expired at']],
])('judges a TLS certificate with %d days left and the problem %s', (days, problem, isForeign, summaries) => {
  const inDays = (count: number): string => new Date(Date.now() + count * 86_400_000).toISOString();
  const certificate = { serialNumber: '1', renewAt: inDays(days - 30), notAfter: inDays(days), isForeign };
  const spec = { namespace: 'shop', secretName: 'tls', hosts: [], directory: '', email: '' };
  const api = {
    nodes: [],
    unavailableApis: [],
    volumes: [],
    certificates: [{ spec, status: { certificate, problem } }],
  };
  expect(find({ api }).problems.map(({ summary }) => summary)).toEqual(
    summaries.map((text): unknown => expect.stringContaining(text)),
  );
});

it('names a claim that is beyond its size', () => {
  const claim = { name: 'shop/data', uid: 'u', volume: 'v', diskUsage: { reason: 'BeyondSize', message: 'too large' } };
  const none = { readyNodes: [], persistentVolumes: [], replicatedVolumes: [], localRecords: {}, unknownCopies: {} };
  const api = { nodes: [], unavailableApis: [], volumes: [], claims: { ...none, claims: [claim] } };
  expect(find({ api }).problems).toEqual([
    { id: 'volumes/v/BeyondSize', summary: 'too large', nextStep: 'run nestor why pvc/data -n shop' },
  ]);
});
