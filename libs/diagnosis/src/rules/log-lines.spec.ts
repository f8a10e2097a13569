import { type Container, type Pod } from '#api';
import { diagnose } from '../diagnose';
import { neededResources } from '../snapshot';

/** The causes of a crash as `id` or `id path`. The ConfigMap with `app.conf` and `run.py` is mounted at /app. */
function causesAfter(log: string, container: Partial<Container> = {}): string[] {
  const metadata = { namespace: 'shop', name: 'web' };
  const status = { name: 'main', image: '', imageID: '', ready: false, restartCount: 3 };
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: {
      nodeName: 'node',
      volumes: [{ name: 'files', configMap: { name: 'web' } }],
      containers: [{ name: 'main', volumeMounts: [{ name: 'files', mountPath: '/app' }], ...container }],
    },
    status: { phase: 'Running', containerStatuses: [{ ...status, state: { terminated: { exitCode: 1 } } }] },
  };
  const data = { 'app.conf': '', 'run.py': '#!/usr/bin/python3\r\n' };
  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
  const logs = [{ namespace: 'shop', pod: 'web', container: 'main', previous: false, lines: log.split('\n') }];
  const listed = neededResources.filter(({ kind }) => kind !== 'Node');
  return diagnose({ objects: [pod, configMap], listed, logs, now: 0 }).map(({ id, params }) =>
    [id, params['path']].filter(Boolean).join(' '),
  );
}

it.each([
  'Cannot find module ./checkout',
  "Error: Cannot find module './checkout'",
  "Error: Cannot find module '../app/checkout.js'",
  "Error: Cannot find module '@shop/app/checkout'",
  "Error [ERR_MODULE_NOT_FOUND]: Cannot find module '/srv/checkout.js' imported from /app/index.js",
  "Module not found: Error: Can't resolve 'react' in '/app/src'",
  "/app/main.rb:1:in `require': cannot load such file -- shop/checkout (LoadError)",
  'Exception in thread "main" java.lang.NoClassDefFoundError: org/app/Checkout',
  'Error: Could not find or load main class shop.Main',
  'ImportError: libGL.so.1: cannot open shared object file: No such file or directory',
  'Error loading shared library libssl.so.3: No such file or directory (needed by /app/server)',
])('finds a missing module, and no file, after: %s', (line) => {
  expect(causesAfter(line)).toEqual(['module-missing']);
});

it.each([
  ['config/app.yaml', '2026/01/01 12:00:00 main.go:12: open config/app.yaml: no such file or directory'],
  ['./app/seed.sql', 'open ./app/seed.sql: no such file or directory'],
  ['settings.json', "FileNotFoundError: [Errno 2] No such file or directory: 'settings.json'"],
  ['../.env', "Error: ENOENT: no such file or directory, open '../.env'"],
  ['conf/db.yml', "/app/a.rb:3:in `read': No such file or directory @ rb_sysopen - conf/db.yml (Errno::ENOENT)"],
  ['conf/a.xml', 'java.io.FileNotFoundException: conf/a.xml (No such file or directory)'],
  ['/etc/key', 'fopen(/etc/key): Failed to open stream: No such file or directory in /app/index.php on line 3'],
  ['/etc/key', '{"caller":"cmd/main.go","error":"open /etc/key: no such file or directory","url":"/app/x"}'],
  ['/etc/key', '/app/start.sh: line 3: /etc/key: No such file or directory'],
  ['/etc/key', "Error: ENOENT: no such file or directory, open '/etc/key'"],
  ['/run/docker.sock', 'Get "http://docker/app/info": dial unix /run/docker.sock: connect: no such file or directory'],
])('names the file %s as it is written in: %s', (path, line) => {
  expect(causesAfter(line)).toEqual([`file-missing ${path}`]);
});

it.each([
  'GET /app/orders 404 not found',
  "fatal: unable to access 'https://git.example/app/shop.git/': The requested URL returned error: 500",
  'file https://cdn.example/app/logo.png not found',
  "thread 'main' panicked at src/app/main.rs:4:5: No such file or directory (os error 2)",
  '2026/01/01 12:00:00 I/O error: no such file or directory',
  'config file /etc/shop.yaml not found, using defaults\nboom',
  'open .env: no such file or directory\nTypeError: total is not a function',
  'read /var/data: is a directory',
  'ReferenceError: MAX_ITEMS is not defined',
  "Could not find 'rails' (>= 0) among 80 total gem(s)",
  'Error: job timed out at worker.js:42',
  'Error: email address already in use',
  'Error: ENOSPC: System limit for number of file watchers reached',
  'ERROR: could not obtain lock on relation "orders"',
  "ReplyError: ERR unknown command 'HELLO'",
  'Error: Invalid argument (os error 22)',
  'Generating a self-signed certificate\nboom',
  '10.244.0.1 - - "GET /admin HTTP/1.1" 401 Unauthorized\nboom',
  'rpc error: code = PermissionDenied desc = permission denied',
  'ERROR: permission denied for sequence orders_id_seq',
  'listen tcp :8080: bind: permission denied',
])('names no cause beyond the crash after: %j', (log) => {
  expect(causesAfter(log)).toEqual(['container-crashes']);
});

const mountedAt = (mountPath: string) => ({ volumeMounts: [{ name: 'files', mountPath }] });

it.each<[string, string, Partial<Container>]>([
  ['file-not-in-volume /app/seed.sql', 'open ./seed.sql: no such file or directory', { workingDir: '/app' }],
  ['file-not-in-volume /app/a.js', "Cannot find module '/app/a.js' imported from /srv/index.js", {}],
  ['file-missing /app/../etc/key', 'open /app/../etc/key: no such file or directory', {}],
  ['interpreter-missing', 'exec /srv/server: no such file or directory', {}],
  ['file-permission-denied', 'listen unix /run/shop.sock: bind: permission denied', {}],
  ['file-permission-denied', 'mkdir ./app/cache: permission denied', { args: ['serve', '--config=/app/app.conf'] }],
  ['volume-permission-denied /app', 'mkdir ./cache: permission denied', { workingDir: '/app' }],
  ['container-crashes', 'read error: Is a directory', mountedAt('/etc/nginx/conf.d')],
  ['container-crashes', 'read /var/data: is a directory', mountedAt('/etc/app.conf')],
  ['mounted-as-directory /etc/app.conf', 'read /etc/app.conf: is a directory', mountedAt('/etc/app.conf')],
  ['container-crashes', 'boom', { command: ['python3', '-u', '/app/run.py'] }],
  ['script-line-endings /app/run.py', 'boom', { command: ['./run.py'], workingDir: '/app' }],
])('finds %s after "%s" with %j', (cause, line, container) => {
  expect(causesAfter(line, container)).toEqual([cause]);
});
