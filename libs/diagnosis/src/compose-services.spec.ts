import { type Container, type ContainerStatus, type Deployment, type Pod, type Service } from '#api';
import { type KubernetesObject } from '#machinery';
import { silentNodeReason } from '#pods';
import { findStoppedProjects } from './compose-services';
import { diagnose } from './diagnose';
import { type Inspection } from './inspections';
import { causesOf } from './problem';
import { neededResources, type Snapshot } from './snapshot';
import { traceUrl } from './url';

const now = Date.parse('2026-01-01T12:00:00Z');
const startedAt = new Date(now - 600_000).toISOString();
const stopped = { 'compose.nestor.dev/stopped': '1' };
const needsDb = { 'compose.nestor.dev/depends-on': 'cache,db' };
const running = { ready: true, state: { running: { startedAt } } };
const ended = (exitCode: number) => ({ ready: false, state: { terminated: { exitCode } } });
const labelsOf = (name: string) => ({ 'compose.nestor.dev/project': 'shop', 'compose.nestor.dev/service': name });

function object(kind: string, name: string, fields: object, metadata: object = {}): KubernetesObject {
  const { apiVersion } = neededResources.find((each) => each.kind === kind) ?? {};
  return { apiVersion, kind, metadata: { namespace: 'shop', name, labels: labelsOf(name), ...metadata }, ...fields };
}

interface ServiceOptions {
  readonly annotations?: object;
  readonly podAnnotations?: object;
  /** The first one is the service's own. None: it has no replicas. */
  readonly containers?: readonly [Partial<Container>, Partial<ContainerStatus>][];
}

/** A Deployment, its pod and its headless Service, as `nestor compose up` creates them on a laptop. */
function service(name: string, { annotations, podAnnotations, containers = [[{}, running]] }: ServiceOptions = {}) {
  const named = containers.map(([container, status]) => ({ container: { name, ...container }, status }));
  const spec = { nodeName: 'node', containers: named.map(({ container }) => container) };
  const containerStatuses = named.map(({ container, status }) => ({
    name: container.name,
    restartCount: 0,
    ...status,
  }));
  const isReady = containerStatuses.every(({ ready }) => ready);
  const ready = isReady ? { status: 'True' } : { status: 'False', reason: 'ContainersNotReady' };
  const status = { phase: 'Running', conditions: [{ type: 'Ready', ...ready }], containerStatuses };
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'Deployment', name, controller: true }];
  const pod = object('Pod', name, { spec, status }, { ownerReferences, annotations: podAnnotations });
  const template = { metadata: { labels: labelsOf(name) }, spec };
  const port = name === 'web' ? { 'nestor.dev/localhost-port': '8080' } : {};
  return [
    object('Deployment', name, { spec: { replicas: Math.min(1, containers.length), template } }, { annotations }),
    object('Service', name, { spec: { clusterIP: 'None', selector: labelsOf(name) } }, { annotations: port }),
    ...(containers.length > 0 ? [pod] : []),
  ];
}

function snapshot(objects: KubernetesObject[], logOfWeb: string[] = []): Snapshot {
  const logs = [{ namespace: 'shop', pod: 'web', container: 'web', previous: false, lines: logOfWeb }];
  return { objects, logs, listed: neededResources.filter(({ kind }) => kind !== 'Node'), now };
}

const idsIn = (known: Snapshot): string[] => diagnose(known).map(({ id }) => id);
const stoppedDb = service('db', { annotations: stopped, containers: [] });

describe('a stopped service', () => {
  it('is the cause for a running service that depends on it', () => {
    const causes = diagnose(snapshot([...stoppedDb, ...service('web', { annotations: needsDb })]));
    expect(causes).toMatchObject([{ id: 'compose-service-stopped', severity: 'critical', object: { name: 'db' } }]);
    expect(causesOf(causes, { kind: 'Deployment', namespace: 'shop', name: 'web' })).toHaveLength(1);
  });

  it('is a warning while other services run that do not name it', () => {
    const causes = diagnose(snapshot([...stoppedDb, ...service('web')]));
    expect(causes).toMatchObject([{ id: 'compose-service-stopped', severity: 'warning' }]);
  });

  it('is the only cause of a client that crashes without it', () => {
    const web = service('web', { containers: [[{}, ended(1)]] });
    const causes = diagnose(snapshot([...stoppedDb, ...web], ['Error: getaddrinfo ENOTFOUND db']));
    expect(causes).toMatchObject([{ id: 'compose-service-stopped', severity: 'critical' }]);
  });

  it('is only a note if its whole project is stopped', () => {
    const known = snapshot([...stoppedDb, ...service('web', { annotations: stopped, containers: [] })]);
    expect(idsIn(known)).toEqual([]);
    expect(findStoppedProjects(known)).toMatchObject([{ summary: 'The Compose project shop is stopped.' }]);
  });

  it.each([
    [true, ['compose-service-stopped']],
    [false, []],
  ])('is a schedule with suspend: %s', (suspend, ids) => {
    const template = { metadata: { labels: labelsOf('report') }, spec: { containers: [] } };
    const report = object('CronJob', 'report', { spec: { suspend, jobTemplate: { spec: { template } } } });
    expect(idsIn(snapshot([report, ...service('web')]))).toEqual(ids);
  });

  it('is neither stopped nor paused by its user while its node is silent', () => {
    const [deployment, ...others] = service('db', { annotations: stopped }) as [Deployment, Service, Pod];
    deployment.spec!.paused = true;
    others[1].status!.conditions = [{ type: 'Ready', status: 'False', reason: silentNodeReason }];
    delete others[1].metadata!.ownerReferences![0]!.controller;
    const known = snapshot([deployment, ...others]);
    expect([...idsIn(known), ...findStoppedProjects(known)]).toEqual(['node-not-ready']);
  });

  it('is not confused with a service that its file scales to zero', () => {
    const known = snapshot([...service('db', { containers: [] }), ...service('web', { annotations: needsDb })]);
    expect([...idsIn(known), ...findStoppedProjects(known)]).toEqual([]);
  });

  it.each([
    ['was running', {}, [], ['compose-service-stopped']],
    ['had completed', {}, [{ type: 'Complete', status: 'True' }], []],
    ['belongs to a failed release', { 'compose.nestor.dev/withdrawn': 'true' }, [], []],
  ])('is a Job that %s', (_, annotations, conditions, ids) => {
    const spec = { suspend: true, template: { metadata: { labels: labelsOf('db') }, spec: { containers: [] } } };
    const job = object('Job', 'db', { spec, status: { conditions } }, { annotations: { ...stopped, ...annotations } });
    expect(idsIn(snapshot([job, ...service('web', { annotations: needsDb })]))).toEqual(ids);
  });
});

describe('a pre_start hook', () => {
  const labels = {
    'compose.nestor.dev/project': 'shop',
    'compose.nestor.dev/role': 'pre-start',
    'compose.nestor.dev/one-off-of': 'db',
  };
  function hook(phase: string, state: object): KubernetesObject {
    const spec = { nodeName: 'node', restartPolicy: 'Never', containers: [{ name: 'pre-start-1' }] };
    const status = { phase, containerStatuses: [{ name: 'pre-start-1', ready: phase === 'Running', state }] };
    return object('Pod', 'db-pre-start', { spec, status }, { labels });
  }
  const failed = hook('Failed', { terminated: { exitCode: 7, message: 'boom\n' } });

  it.each([
    ['is stopped', [...stoppedDb, ...service('web', { annotations: needsDb })], 'critical'],
    ['is the only one', stoppedDb, 'critical'],
    ['has never run', [], 'critical'],
    ['still runs its earlier version', service('db'), 'warning'],
  ])('that has failed is the only cause if its service %s', (_, others, severity) => {
    const known = snapshot([failed, ...others]);
    const summary = 'The service db was not started, because its hook pre-start-1 exited with code 7.';
    expect([...diagnose(known), ...findStoppedProjects(known)]).toMatchObject([
      { id: 'pre-start-failed', severity, summary, evidence: [{ text: 'boom' }] },
    ]);
  });

  it('that runs gives no advice to start its service', () => {
    expect(idsIn(snapshot([hook('Running', running.state), ...stoppedDb, ...service('web')]))).toEqual([]);
  });
});

describe('a service that has ended', () => {
  it('with its machine has not crashed', () => {
    const status = { ready: false, state: { terminated: { exitCode: 255, reason: 'Unknown' } } };
    expect(idsIn(snapshot(service('db', { containers: [[{}, status]] })))).toEqual(['container-interrupted']);
  });

  it.each([
    ['Never', 0, []],
    ['OnFailure', 0, []],
    ['Never', 1, ['container-crashes']],
    [undefined, 0, ['container-exits']],
  ])('in a shared pod, with the policy %s and the code %i', (restartPolicy, code, ids) => {
    const containers: ServiceOptions['containers'] = [
      [{}, running],
      [{ name: 'setup', restartPolicy }, ended(code)],
    ];
    expect(idsIn(snapshot(service('db', { containers })))).toEqual(ids);
  });

  it.each<[string, Partial<Container>, object, string[]]>([
    ['is no problem by itself', {}, {}, []],
    ['is named if it has a port', { ports: [{ containerPort: 5432 }] }, {}, ['container-ended']],
    ['is named if a running service depends on it', {}, needsDb, ['container-ended']],
  ])('with 0, and that its node does not restart, %s', (_, container, annotations, ids) => {
    const db = service('db', { podAnnotations: { 'nestor.dev/restart': 'no' }, containers: [[container, ended(0)]] });
    expect(idsIn(snapshot([...db, ...service('web', { annotations })]))).toEqual(ids);
  });
});

describe('a program that has crashed under a watcher', () => {
  const error = "SyntaxError: Unexpected token ')'";
  const frames = Array.from({ length: 12 }, () => '    at wrapSafe (node:internal/modules/cjs/loader:1)');
  const trace = ['/app/server.js:3', 'listen(8080));', '            ^', error, ...frames, 'Node.js v26.0.0'];
  const waiting = "Failed running 'server.js'. Waiting for file changes before restarting...";
  const listening = (...ports: number[]) => {
    const sockets = ports.map((port) => ({ address: '0.0.0.0', port, isLoopback: false }));
    return (): Inspection => ({ sockets });
  };

  it.each([
    ['node --watch', [...trace, waiting]],
    ['nodemon', [...trace, '[nodemon] app crashed - waiting for file changes before starting...']],
    ['a watcher that says nothing', trace],
  ])('is reported with its error, and without a guess about the port: %s', (_, log) => {
    const known = { ...snapshot(service('web'), log), inspect: listening() };
    for (const causes of [diagnose(known), traceUrl(known, new URL('http://web.shop.localhost')).causes]) {
      expect(causes.map(({ id }) => id)).toEqual(['program-crashed']);
      expect(causes[0]?.evidence.slice(0, 2).map(({ text }) => text)).toEqual(['/app/server.js:3', error]);
    }
  });

  it('comes before the failure of its health check', () => {
    const container = { readinessProbe: { httpGet: { port: 8080 } } };
    const web = service('web', { containers: [[container, { ...running, ready: false }]] });
    expect(idsIn(snapshot(web, [...trace, waiting]))).toEqual(['program-crashed']);
  });

  it.each([
    ["Error: Cannot find module 'express'", 'module-missing'],
    ['Error: getaddrinfo ENOTFOUND db', 'compose-service-stopped'],
  ])('is explained by its last run: %s', (line, id) => {
    const log = ['Error: listen EADDRINUSE :::8080', waiting, "Restarting 'server.js'", line, waiting];
    const db = service('db', id === 'module-missing' ? {} : { annotations: stopped, containers: [] });
    expect(idsIn({ ...snapshot([...service('web'), ...db], log), inspect: listening() })).toEqual([id]);
  });

  it('is not reported after the correction', () => {
    const log = [...trace, waiting, "Restarting 'server.js'"];
    expect(idsIn({ ...snapshot(service('web'), log), inspect: listening(8080) })).toEqual([]);
  });

  it('is not assumed of a program that has logged an error, and listens on another port', () => {
    expect(idsIn({ ...snapshot(service('web'), trace), inspect: listening(3000) })).toEqual(['localhost-port-closed']);
  });
});
