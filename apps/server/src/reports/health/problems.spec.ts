import { serverDirectory } from '#cluster';
import { clusterRef, createProblem, machineRef } from '#diagnosis';
import { type ServerStatus } from '#servers-api/operations';
import { type NodeReport, type Observations } from './observations';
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
  const healthy = { self: 'a', servers: [server('a')], members: new Map([['a', member]]), learners: [], api };
  const { found, unchecked } = findProblems({ ...healthy, ...seen }, serverDirectory('/data'));
  const problems = found.map(({ problem }) => problem);
  const commands = problems.flatMap(({ steps }) =>
    steps.map(({ machine, command }) => [machine ? `${machine}:` : [], command].flat().join(' ')),
  );
  return { keys: found.map(({ key }) => key), problems, commands, unchecked };
}

const node = { name: 'a', address: '', ready: true, message: '', pressure: [] };
const withNodes = (...nodes: NodeReport[]) => ({ api: { nodes, unavailableApis: [], volumes: [] } });
const volumes = ['a', 'b', 'c'].map((name) => ({ name, node: name, claim: 'x/y', path: '', isBound: name !== 'c' }));
const exited = { name: 'store', restarts: 3, problem: 'it exited' } as const;
const full = new Map([['a', { ...member, size: 100, errors: ['memberID:1 alarm:NOSPACE '] }]]);
const raiseQuota = 'nestor server config set components.store.STORE_QUOTA_BYTES=200';

it.each<[string, Partial<Observations>, string[]]>([
  ['node-pressure', withNodes({ ...node, pressure: ['DiskPressure'] }), []],
  [
    'volumes-stranded',
    { api: { nodes: [node], unavailableApis: [], volumes } },
    ['nestor server backup restore <backup> --node b --to-node a --overwrite'],
  ],
  [
    'server-not-rejoined',
    withNodes({ ...node, name: 'b', isFormerServer: true }),
    ['b: nestor server repair', 'kubectl delete node b'],
  ],
  ['node-not-ready', withNodes({ ...node, name: 'b', ready: false }), ['kubectl delete node b']],
  [
    'restore-unfinished',
    withNodes({ ...node, name: 'b', ready: false, isAwaitedWorker: true }),
    ['a: nestor server take-over'],
  ],
  [
    'restore-unfinished',
    {
      servers: [server('a', { sections: { backup: { lines: [], problems: [], details: { holdsFor: ['b'] } } } })],
      api: { nodes: [node], unavailableApis: [], volumes },
    },
    ['a: nestor server take-over'],
  ],
  [
    'take-over-interrupted',
    {
      servers: [server('a', { sections: { backup: { lines: [], problems: [], details: { isTakingOver: true } } } })],
      ...withNodes({ ...node, name: 'b', ready: false, isAwaited: true }),
    },
    ['a: nestor server take-over'],
  ],
  ['node-not-ready', withNodes({ ...node, ready: false }), []],
  ['store-nearly-full', { members: new Map([['a', { ...member, size: 80 }]]) }, [raiseQuota]],
  ['store-full', { members: full }, [raiseQuota]],
  [
    'process-not-ready',
    { servers: [server('a'), server('b', { processes: [exited], logs: '/other' })] },
    ['b: tail -n 50 /other/store.log'],
  ],
  [
    'server-unreachable',
    { servers: [server('a'), down('b')], ...withNodes({ ...node, name: 'b', ready: false }) },
    ['b: systemctl restart nestor-server', 'nestor server remove b'],
  ],
  [
    'server-unreachable',
    { servers: [down('a'), server('b')], api: { error: 'refused' } },
    ['a: systemctl restart nestor-server'],
  ],
])('reports %s once, with the steps that fit the cluster', (id, seen, commands) => {
  expect(find(seen)).toMatchObject({ problems: [{ id }], commands });
});

it('does not advise a server that has stood down to remove another one', () => {
  const causes = [createProblem('server-stood-down', machineRef('a'), { time: '', recoveredOn: 'c' })];
  const stoodDown = server('a', { sections: { membership: { lines: [], problems: [], causes } } });
  const { commands } = find({ servers: [stoodDown, down('b')] });
  expect(commands).toContain('b: systemctl restart nestor-server');
  expect(commands).not.toContain('nestor server remove b');
});

it.each([
  ['no server has them ready', undefined, { id: 'component-down', object: { name: 'controllers' } }],
  [
    'another server has them ready',
    [{ name: 'controllers', restarts: 0 }] as const,
    { id: 'process-not-ready', object: { name: 'a' } },
  ],
])('reports controllers that hang, if %s', (_, other, problem) => {
  const hanging = { name: 'controllers', pid: 7, restarts: 0, problem: 'its health check timed out' } as const;
  const servers = [server('a', { processes: [hanging] }), server('b', { processes: other ?? [] })];
  expect(find({ servers }).problems).toMatchObject([problem]);
});

it('does not blame the controllers for a full store', () => {
  const waiting = { name: 'controllers', pid: 7, restarts: 0, problem: 'it does not lead' } as const;
  expect(find({ servers: [server('a', { processes: [waiting] })], members: full }).keys).toEqual(['store/alarm']);
});

it('reports a lost majority first, without its symptoms', () => {
  const survivor = server('a', {
    processes: [{ name: 'store', pid: 1, restarts: 1, problem: 'no leader' }],
    sections: { backup: { lines: [], problems: ['cannot read'], isUnread: true } },
  });
  const { keys, commands, unchecked } = find({
    servers: [survivor, down('b'), down('c')],
    members: new Map([['a', { ...member, leader: 0n }]]),
    api: { error: 'timed out' },
  });
  expect(keys).toEqual(['store/majority', 'unreachable/b', 'unreachable/c']);
  expect(commands.slice(0, 2)).toEqual(['b: systemctl restart nestor-server', 'a: nestor server recover']);
  expect(commands.join()).not.toContain('remove');
  expect(unchecked).toEqual(expect.arrayContaining(['nodes/', 'backup/']));
});

/** As version 0.3.0 reports it. */
const damaged = (name: string) =>
  server(name, {
    processes: [exited],
    sections: { membership: { lines: [], problems: ['damaged'], nextStep: 'repair', isStoreDamaged: true } },
  });
const fromBackup = 'a: nestor server recover --from-backup <backup>';
const startC = 'c: systemctl restart nestor-server';

it.each([
  ['no store is intact', [damaged('a'), damaged('b'), damaged('c')], [fromBackup]],
  ['one store is intact', [damaged('a'), server('b'), damaged('c')], ['b: nestor server recover']],
  ['a majority may be intact', [damaged('a'), server('b'), down('c')], [startC, 'b: nestor server recover']],
  ['the last intact store may be down', [damaged('a'), damaged('b'), down('c')], [startC, fromBackup]],
])('advises no repair without a majority, if %s', (_, servers, expected) => {
  const responding = servers.filter((one) => 'processes' in one && one.processes.length === 0);
  const members = new Map(responding.map(({ name }) => [name, { ...member, leader: 0n }]));
  const { commands } = find({ servers, members, api: { error: 'timed out' } });
  expect([...new Set(commands)]).toEqual(expected);
});

it('advises the repair of a damaged store once, while the others have a leader', () => {
  expect(find({ servers: [server('a'), damaged('b')] }).commands).toEqual(['b: nestor server repair']);
});

it('quotes the sentences of a server of version 0.3.0', () => {
  const sections = { firewall: { lines: [], problems: ['the firewall is gone'], nextStep: 'wait' } };
  expect(find({ servers: [server('a', { sections })] }).problems).toMatchObject([
    { id: 'older-server-reports', evidence: [{ text: 'the firewall is gone' }, { text: 'next: wait' }] },
  ]);
});

it('reports a failed backup once for all servers, with a key that outlasts the next attempt', () => {
  const failing = (time: string, machine: string) => {
    const causes = [createProblem('backup-failed', clusterRef('backups'), { time, machine })];
    const sections = { backup: { lines: [], problems: ['failed'], causes } };
    return find({ servers: ['a', 'b'].map((name) => server(name, { sections })) }).keys;
  };
  expect(failing('2027-01-01T03:00:00Z', 'a')).toHaveLength(1);
  expect(failing('2027-01-01T04:00:00Z', 'b')).toEqual(failing('2027-01-01T03:00:00Z', 'a'));
});

it('compares shared settings, and ignores keys of one machine and servers of older versions', () => {
  const digests = { logLevel: 'x', runtime: 'x', 'components.node-agent.MAX_PODS': 'x' };
  const report = (details: object) => ({ sections: { settings: { lines: [], problems: [], details } } });
  const { problems } = find({
    servers: [server('a', report({ digests })), server('b', report({ digests: {} })), server('c')],
  });
  expect(problems).toMatchObject([{ id: 'settings-differ', params: { key: 'logLevel', groups: '(a), (b)' } }]);
});

it.each([
  ['logLevel', ['nestor server config set logLevel=<value>']],
  ['components.gateway.ENCRYPTION_PROVIDER_CONFIG', []],
])('advises only a command that works if servers differ in %s', (key, commands) => {
  const servers = ['a', 'b'].map((name) =>
    server(name, { sections: { settings: { lines: [], problems: [], details: { digests: { [key]: name } } } } }),
  );
  expect(find({ servers })).toMatchObject({ keys: [`differences/${key}`], commands });
});

it.each([
  [31, 'the CA is down', false, []],
  [29, 'the CA is down', false, [{ id: 'domain-certificate-failing', evidence: [{ text: 'the CA is down' }] }]],
  [29, undefined, false, []],
  [13, undefined, false, [{ id: 'domain-certificate-overdue', severity: 'warning' }]],
  [-1, undefined, true, [{ id: 'domain-certificate-foreign', severity: 'critical' }]],
])('judges a TLS certificate with %d days left and the problem %s', (days, problem, isForeign, expected) => {
  const inDays = (count: number): string => new Date(Date.now() + count * 86_400_000).toISOString();
  const certificate = { serialNumber: '1', renewAt: inDays(days - 30), notAfter: inDays(days), isForeign };
  const spec = { namespace: 'shop', secretName: 'tls', hosts: [], directory: '', email: '' };
  const api = { ...withNodes().api, certificates: [{ spec, status: { certificate, problem } }] };
  expect(find({ api }).problems).toMatchObject(expected);
});

it('names a claim that is beyond its size', () => {
  const claim = { name: 'shop/data', uid: 'u', volume: 'v', diskUsage: { reason: 'BeyondSize', message: 'too large' } };
  const none = { readyNodes: [], persistentVolumes: [], replicatedVolumes: [], localRecords: {}, unknownCopies: {} };
  const api = { ...withNodes().api, claims: { ...none, claims: [claim] } };
  expect(find({ api })).toMatchObject({
    keys: ['volumes/v/BeyondSize'],
    problems: [{ id: 'claim-beyond-size', object: { namespace: 'shop', name: 'data' } }],
  });
});

describe('what is part of normal work', () => {
  const directory = serverDirectory('/data');
  const healthy = { self: 'a', members: new Map([['a', member]]), learners: [], ...withNodes(node) };

  it('shows a process that is starting as a warning without an alert', () => {
    const starting = { name: 'logs', pid: 7, restarts: 0, problem: 'it is starting', isStarting: true } as const;
    const { found } = findProblems({ ...healthy, servers: [server('a', { processes: [starting] })] }, directory);
    expect(found).toMatchObject([{ problem: { isExpected: true, id: 'process-starting', severity: 'warning' } }]);
  });

  it('expects silence only from the server that a command has restarted', () => {
    const seen = { ...healthy, rollingRestart: { from: 'a', server: 'b' } };
    const findIds = (...servers: Observations['servers']) =>
      findProblems({ ...seen, servers }, directory).found.map(({ problem }) => problem.id);
    expect(findIds(server('a'), down('b'))).toEqual(['server-restarting', 'rolling-restart-running']);
    expect(findIds(server('a'), server('b'), down('c'))).toContain('server-unreachable');
  });

  it.each([
    [true, ['process-starting']],
    [undefined, ['process-not-ready', 'server-not-voting', 'api-unavailable']],
  ] as const)('blames neither the vote nor the API while a gateway is starting: %s', (isStarting, ids) => {
    const processes = [{ name: 'gateway', pid: 7, restarts: 0, problem: 'no response', isStarting }] as const;
    const causes = [createProblem('server-not-voting', machineRef('a'), {})];
    const servers = [server('a', { processes, sections: { membership: { lines: [], problems: [], causes } } })];
    const { found } = findProblems({ ...healthy, servers, api: { error: 'connection refused' } }, directory);
    expect(found.map(({ problem }) => problem.id)).toEqual(ids);
  });

  it('advises nothing about different versions while an upgrade is running', () => {
    const seen = { ...healthy, servers: [server('a'), server('b', { version: '2.0.0' })] };
    expect(findProblems(seen, directory).found).toMatchObject([{ problem: { id: 'versions-differ' } }]);
    expect(findProblems({ ...seen, rollingRestart: { from: 'b' } }, directory)).toMatchObject({
      found: [{ problem: { isExpected: true, id: 'rolling-restart-running', steps: [] } }],
      unchecked: ['differences/'],
    });
  });
});

it("does not advise to delete an unavailable API that is Nestor's own", () => {
  const unavailableApis = ['nestor-logs', 'metrics-server'].map((name) => ({
    metadata: { name },
    spec: { service: { namespace: 'kube-system', name }, groupPriorityMinimum: 1, versionPriority: 1 },
  }));
  const { problems } = find({ api: { nodes: [], unavailableApis, volumes: [] } });
  expect(problems.map(({ id }) => id)).toEqual(['own-api-unavailable', 'api-service-unavailable']);
});

it.each([
  ['names the last backup for a lost volume that is older', '2026-01-01T00:00:00Z', 's3://backups/last'],
  ['names no backup for a lost volume that is newer than the last one', '2026-01-03T00:00:00Z', '<backup>'],
])('%s', (_, createdAt, backup) => {
  const last = { url: 's3://backups/last', createdAt: '2026-01-02T00:00:00Z', missingVolumes: [] };
  const servers = [server('a', { sections: { backup: { lines: [], problems: [], details: { last } } } })];
  const lost = [{ ...volumes[0]!, createdAt }];
  const { commands } = find({ servers, api: { ...withNodes(node).api, volumes: lost, missingVolumes: lost } });
  expect(commands).toEqual([`nestor server backup restore ${backup} --node a`]);
});
