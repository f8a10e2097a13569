import { type Container, type ContainerStatus } from '#api';
import { type KubernetesObject } from '#machinery';
import { diagnose } from './diagnose';
import { neededResources } from './snapshot';

// A client `web` and a server `db` behind a Service, with the messages of common programs.

const now = Date.parse('2026-01-01T12:00:00Z');
const startedAt = new Date(now - 90_000).toISOString();

const states = {
  crashing: { restartCount: 3, state: { terminated: { exitCode: 1 } } },
  exiting: { restartCount: 3, state: { terminated: { exitCode: 0 } } },
  recycled: {
    ready: true,
    restartCount: 3,
    state: { running: { startedAt } },
    lastState: { terminated: { exitCode: 0, startedAt: new Date(now - 400_000).toISOString(), finishedAt: startedAt } },
  },
  unready: { state: { running: { startedAt } } },
  ready: { ready: true, state: { running: { startedAt } } },
} satisfies Record<string, Partial<ContainerStatus>>;

interface Part extends Partial<Container> {
  readonly state?: keyof typeof states;
  readonly log?: readonly string[];
  readonly isInit?: boolean;
  /** The content of /etc/app/redis.conf or /etc/app/default.conf. */
  readonly files?: Readonly<Record<string, string>>;
}

function object(kind: string, name: string, fields: object): KubernetesObject {
  const { apiVersion } = neededResources.find((each) => each.kind === kind) ?? {};
  const labels = { app: name, 'kubernetes.io/service-name': name };
  return { apiVersion, kind, metadata: { namespace: 'shop', name, labels }, ...fields };
}

function podWithFiles(
  name: string,
  { state = 'ready', log: _log, isInit, files, ...fields }: Part,
): KubernetesObject[] {
  const volumeMounts = files && [{ name: 'files', mountPath: '/etc/app' }];
  const readinessProbe = state === 'unready' && !isInit ? { httpGet: { port: 8080 } } : undefined;
  const containers = [{ name: 'main', volumeMounts, readinessProbe, ...fields }];
  const statuses = [{ name: 'main', restartCount: 0, ...states[state] }];
  const spec = {
    nodeName: 'node',
    volumes: [{ name: 'files', configMap: { name } }],
    ...(isInit ? { initContainers: containers, containers: [{ name: 'app' }] } : { containers }),
  };
  const status = {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'ready' in states[state] ? 'True' : 'False' }],
    [isInit ? 'initContainerStatuses' : 'containerStatuses']: statuses,
  };
  return [object('Pod', name, { spec, status }), object('ConfigMap', name, { data: files })];
}

function idsOf(web: Part, db: Part = {}, ...others: KubernetesObject[]): string[] {
  const ports = [{ port: 5432, targetPort: 5432 }];
  const objects = [
    ...podWithFiles('web', web),
    ...podWithFiles('db', db),
    object('Service', 'db', { spec: { selector: { app: 'db' }, clusterIP: '10.96.0.5', ports } }),
    object('EndpointSlice', 'db', { endpoints: [{ conditions: { ready: db.state === undefined } }] }),
    ...others,
  ];
  const logs = Object.entries({ web, db }).map(([pod, { log = [] }]) => ({
    namespace: 'shop',
    pod,
    container: 'main',
    previous: false,
    lines: log,
  }));
  const listed = neededResources.filter(({ kind }) => kind !== 'Node');
  return diagnose({ objects, listed, logs, now }).map(({ id }) => id);
}

const env = (values: Record<string, string>) => ({
  env: Object.entries(values).map(([name, value]) => ({ name, value })),
});
const shell = (script: string) => ({ command: ['sh', '-c', script] });
const client = env({ DB_HOST: 'db' });
const refused = 'psql: error: connection to server at "db" (10.96.0.5), port 5432 failed: Connection refused';

it.each([
  ['configuration-invalid', 'nginx: [emerg] unknown directive "lisen" in /etc/nginx/conf.d/default.conf:2'],
  ['configuration-invalid', '*** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***'],
  ['arguments-invalid', 'node: bad option: --prot'],
  ['module-missing', "ModuleNotFoundError: No module named 'flask'"],
  ['module-missing', "Error: Cannot find module 'express'"],
  ['file-missing', "python3: can't open file '/app/main.py': [Errno 2] No such file or directory"],
  ['file-missing', '2026/01/01 [emerg] 1#1: cannot load certificate "/tls/tls.crt": No such file or directory'],
  ['token-not-mounted', 'open /var/run/secrets/kubernetes.io/serviceaccount/token: no such file or directory'],
  ['port-in-use', '# Warning: Could not create server TCP listening socket *:6379: bind: Address already in use'],
  ['socket-file-exists', 'bind() to unix:/run/status.sock failed (98: Address already in use)'],
  ['data-directory-locked', 'opening storage failed: lock DB directory: resource temporarily unavailable'],
  ['file-missing', '[error] 2#2: *2 directory index of "/www/" is forbidden, client: 10.244.0.1'],
  ['refuses-root', 'initdb: error: cannot be run as root'],
  ['data-directory-not-empty', 'initdb: error: directory "/data" exists but is not empty'],
  ['data-directory-owner', 'FATAL:  data directory "/data" has wrong ownership'],
  ['data-version-mismatch', 'FATAL:  database files are incompatible with server'],
  ['data-directory-locked', 'FATAL:  lock file "postmaster.pid" already exists'],
  ['disk-full', 'dd: error writing: No space left on device'],
  [
    'login-refused',
    'connection to server at "db" (10.96.0.5), port 5432 failed: FATAL:  password authentication failed',
  ],
  ['login-refused', 'NOAUTH Authentication required.'],
  [
    'database-missing',
    'connection to server at "db" (10.96.0.5), port 5432 failed: FATAL:  database "x" does not exist',
  ],
  ['table-missing', 'ERROR:  relation "orders" does not exist'],
  ['server-untrusted', 'Error: self-signed certificate'],
  ['protocol-mismatch', 'ssl.SSLError: [SSL: WRONG_VERSION_NUMBER] wrong version number'],
  ['variable-missing', "KeyError: 'TOKEN'"],
  ['variable-missing', 'sh: TOKEN: parameter not set'],
  ['variable-invalid', "ValueError: invalid literal for int() with base 10: 'four'"],
  ['variable-unexpanded', 'could not translate host name "$(DB)" to address'],
  ['service-port-missing', 'curl: (7) Failed to connect to db port 80 after 1 ms'],
  ['service-port-missing', 'Error: connect ETIMEDOUT 10.96.0.5:5433'],
  ['connects-to-localhost', 'Error: connect ECONNREFUSED ::1:5432'],
  ['connects-to-localhost', 'connection to server on socket "/run/postgresql/.s.PGSQL.5432" failed: No such file'],
  ['host-unknown', 'Could not connect to Redis at cache:6379: Name or service not known'],
  ['host-unknown', 'getaddrinfo ENOTFOUND db.prod'],
  ['host-unknown', 'getaddrinfo ENOTFOUND db.shop.cluster.local'],
  ['connection-fails', refused],
])('finds %s in a crash after: %s', (id, line) => {
  expect(idsOf({ state: 'crashing', log: [line], ...env({ WORKERS: 'four', TARGET: '$(DB)' }) })).toEqual([id]);
});

it.each<[string, Part, string[]]>([
  ['a worker that exits on purpose', { state: 'recycled' }, []],
  [
    'an init container that waits for a missing Job',
    {
      state: 'unready',
      isInit: true,
      ...shell('until migrated; do sleep 1; done'),
      log: ['Waiting for job db-migrate...'],
    },
    ['awaited-job-missing'],
  ],
  [
    'a relative path in a volume',
    { state: 'crashing', files: {}, args: ['redis', '--dir', '/etc/app'], log: ['appendonlydir: Permission denied'] },
    ['volume-permission-denied'],
  ],
  [
    'a remark before the error',
    { state: 'crashing', log: ['info: can not modify a.conf (read-only file system?)', 'boom'] },
    ['container-crashes'],
  ],
  [
    'a harmless error before the fatal one',
    {
      state: 'crashing',
      log: ['open() "/var/log/e" failed (13: Permission denied)', 'host not found in upstream "api"'],
    },
    ['host-unknown'],
  ],
  ['a script in several arguments', { state: 'exiting', command: ['sh', '-c', 'echo', 'hello'] }, ['script-split']],
  [
    'an error with exit code 0',
    { state: 'exiting', log: ['WRONGPASS invalid username-password pair'] },
    ['login-refused'],
  ],
  [
    'a silent crash with a wrong port variable',
    { state: 'crashing', ...env({ DB_HOST: 'db', DB_PORT: '5433' }) },
    ['service-port-missing'],
  ],
  [
    'a probe that fails after a refused login',
    { state: 'unready', log: ['password authentication failed'] },
    ['login-refused'],
  ],
  [
    'an init container that polls a missing Service',
    { state: 'unready', isInit: true, ...shell('until nc -z postgres 5432; do sleep 1; done') },
    ['host-unknown'],
  ],
  [
    'an init container that never ends',
    { state: 'unready', isInit: true, ...shell('tail -f /dev/null') },
    ['init-container-stuck'],
  ],
  ['an application that refuses a user', { ...client, log: ['GET /admin: unauthorized'] }, []],
  ['a worker that waits for work', { ...env({ CACHE_HOST: 'cache' }), log: ['waiting for jobs'] }, []],
  [
    'a message in quoted source code',
    { state: 'crashing', log: ['[eval]:1', 'a.b(); log("DB_URL is missing")', '^', 'ReferenceError: a'] },
    ['container-crashes'],
  ],
  ['an init container that migrates', { state: 'unready', isInit: true, ...client, ...shell('migrate') }, []],
  [
    'nginx with a wrong backend port',
    { files: { 'default.conf': 'location / { proxy_pass http://db:8080; }' } },
    ['service-port-missing'],
  ],
  [
    'nginx with an upstream group',
    { files: { 'default.conf': 'upstream db { server db:5432; }\nproxy_pass http://db;' } },
    [],
  ],
  ['a ready client that cannot resolve a name', { log: ["wget: bad address 'api'"] }, ['host-unknown']],
  ['a ready client that has recovered', { log: ["wget: bad address 'api'", 'connected'] }, []],
  ['a ready client after a short outage', { ...client, log: [refused] }, []],
  ['a ready client with a wrong password', { ...client, log: ['password authentication failed'] }, ['login-refused']],
  [
    'a server that refuses a login',
    { log: ['UTC [7] FATAL:  password authentication failed for user "x"'], ...client },
    [],
  ],
  ['a server that responds with 404', { log: ['open() "/www/x" failed (2: No such file or directory)'] }, []],
  [
    'a ready client of the API',
    {
      log: ['wget: server returned error: HTTP/1.1 403 Forbidden'],
      ...shell('wget https://kubernetes.default.svc/api/v1/namespaces/shop/pods'),
    },
    ['api-access-denied'],
  ],
])('judges %s', (_name, web, ids) => {
  expect(idsOf(web)).toEqual(ids);
});

describe.each<Part>([
  { state: 'crashing', log: [refused] },
  { state: 'crashing', ...client },
  { state: 'unready', log: ['database is unavailable'], ...client },
  { log: [refused] },
])('the client %j', (web) => {
  it.each<[string, Part]>([
    ['listens-on-localhost', { log: ['LOG:  listening on IPv4 address "127.0.0.1", port 5432'] }],
    ['listens-on-localhost', { files: { 'redis.conf': 'bind 127.0.0.1 -::1\nport 5432' } }],
    ['listens-on-localhost', { command: ['python3', '-m', 'http.server', '5432', '--bind', '127.0.0.1'] }],
    ['listens-on-other-port', { log: ['Running mode=standalone, port=6379.'], ports: [{ containerPort: 5432 }] }],
    ['listens-on-other-port', { files: { 'default.conf': 'server { listen 8080; }' } }],
    ['variable-missing', { state: 'crashing', log: ['You must specify POSTGRES_PASSWORD to a non-empty value'] }],
  ])('is merged into the cause %s of its server %j', (id, db) => {
    expect(idsOf(web, db)).toEqual([id]);
  });
});

it.each([
  [80, ['policy-allows-service-port']],
  [8080, []],
])('judges a policy that allows port %d of pods behind a Service from 80 to 8080', (port, ids) => {
  const service = object('Service', 'web', {
    spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] },
  });
  const spec = { podSelector: { matchLabels: { app: 'web' } }, ingress: [{ ports: [{ port }] }] };
  expect(idsOf({}, {}, service, object('NetworkPolicy', 'web', { spec }))).toEqual(ids);
});

it('finds the name of a pod below a Service that is not headless', () => {
  const replica = object('Pod', 'db-0', { spec: { containers: [], subdomain: 'db' }, status: { phase: 'Succeeded' } });
  expect(idsOf({ state: 'crashing', log: ["bad address 'db-0.db'"] }, {}, replica)).toEqual(['pod-name-unresolved']);
});

it('finds a misspelled optional ConfigMap behind a missing variable', () => {
  const envFrom = [{ configMapRef: { name: 'wbe', optional: true } }];
  expect(idsOf({ state: 'crashing', envFrom, log: ['DB_URL is not set'] })).toEqual(['configmap-missing']);
  expect(idsOf({ envFrom })).toEqual([]);
});

it.each([
  ['Server running at http://0.0.0.0:3000/', ['listens-on-other-port']],
  ['started at 10:30:15', []],
  ['running at 100% of its quota', []],
])('reads the port of a server from: %s', (line, ids) => {
  expect(idsOf({}, { log: [line] })).toEqual(ids);
});

it.each([
  ['log-shipper', ['job-sidecar-running']],
  ['second-task', []],
])('judges a Job whose container %s runs after the first has finished', (name, ids) => {
  const containerStatuses = [
    { name: 'main', state: { terminated: { exitCode: 0, finishedAt: startedAt } } },
    { name, ...states.ready },
  ];
  const spec = { nodeName: 'node', restartPolicy: 'Never', containers: [{ name: 'main' }, { name }] };
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'task', uid: '', controller: true }];
  const pod = object('Pod', 'task-1', { spec, status: { phase: 'Running', containerStatuses } });
  expect(idsOf({}, {}, { ...pod, metadata: { ...pod.metadata, ownerReferences } })).toEqual(ids);
});

it.each([
  ['10.244.0.9', 'pod-address-stale'],
  ['192.0.2.9', 'connection-fails'],
])('explains a failed connection to %s, which no pod has, as %s', (address, id) => {
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  const node = object('Node', 'node', { spec: { podCIDR: '10.244.0.0/24' }, status });
  expect(idsOf({ state: 'crashing', log: [`Error: connect ETIMEDOUT ${address}:80`] }, {}, node)).toEqual([id]);
});

it('tells two releases with the same selector from a canary', () => {
  const pods = ['sales', 'staff'].map((name) => ({
    ...podWithFiles(name, {})[0],
    metadata: { namespace: 'shop', name, labels: { app: 'wiki', 'app.kubernetes.io/instance': name } },
  }));
  const service = (name: string) => object('Service', name, { spec: { selector: { app: 'wiki' } } });
  expect(idsOf({}, {}, ...pods, service('sales'))).toEqual([]);
  expect(idsOf({}, {}, ...pods, service('sales'), service('staff'))).toContain('service-mixes-releases');
});

it.each([
  [[], ['claim-not-mounted']],
  [[{ name: 'data', mountPath: '/data' }], []],
])('checks that a claim is among the mounts %j', (volumeMounts, ids) => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const pod = {
    ...podWithFiles('store', {})[0],
    spec: { nodeName: 'node', volumes, containers: [{ name: 'main', volumeMounts }] },
  };
  expect(idsOf({}, {}, pod, object('PersistentVolumeClaim', 'data', { status: { phase: 'Bound' } }))).toEqual(ids);
});

describe.each(['crashing', 'ready'] as const)('a refused login of a %s client', (state) => {
  it.each<[string, Record<string, string>]>([
    ['variable-unexpanded', { URL: 'postgres://a:$(PASSWORD)@db', PASSWORD: 'tea' }],
    ['variable-unexpanded', { PASSWORD: 'tea', URL: 'postgres://a:$PASSWORD@db' }],
    ['variable-unexpanded', { PASSWORD: 'tea', URL: 'postgres://a:$(DB_PASSWORD)@db' }],
    ['login-refused', { PASSWORD: 'tea', URL: 'postgres://a:$(PASSWORD)@db' }],
    ['login-refused', { PASSWORD: 'my$PASS', TITLE: '$(NAME)', NAME: 'shop' }],
  ])('is %s with %j', (id, values) => {
    expect(idsOf({ state, log: ['FATAL:  password authentication failed'], ...env(values) })).toEqual([id]);
  });
});

it.each([
  ['service-link-conflict', client],
  ['service-link-conflict', { command: ['node', '-e', 'connect(process.env.DB_PORT)'] }],
  ['container-crashes', env({ DB_HOST: 'db', DB_PORT: '5432' })],
  ['container-crashes', {}],
])('finds %s behind an invalid port with %j', (id, part) => {
  const log = ['RangeError [ERR_SOCKET_BAD_PORT]: Port should be >= 0 and < 65536. Received type number (NaN).'];
  expect(idsOf({ state: 'crashing', log, ...part })).toEqual([id]);
});

describe('a Service whose pods lack its target port', () => {
  const web = { ports: [{ name: 'http', containerPort: 8888 }] };
  const db = { ports: [{ containerPort: 5432 }] };
  const service = (name: string, app: string, targetPort: number | string) =>
    object('Service', name, { spec: { selector: { app }, ports: [{ port: 80, targetPort }] } });

  it.each([
    ['web', 8888, db],
    ['web', 'http', db],
    ['public', 8888, db],
    ['web', 8888, { log: ['listening on port 5432'] }],
  ])('has the wrong selector if it fits another workload: %s, %s, %j', (name, port, selected) => {
    expect(idsOf(web, selected, service(name, 'db', port))).toEqual(['selector-of-other-workload']);
  });

  it('has the wrong port if the workload with that port has its own Service', () => {
    expect(idsOf(web, db, service('public', 'db', 8888), service('web', 'web', 8888))).toEqual([
      'target-port-mismatch',
    ]);
  });
});
