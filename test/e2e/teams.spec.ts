import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { acmeCertificates } from '#acme';
import { buildCrd, declareCustomResource, openObject, resources } from '#api';
import { type ClosableObjectClient, createKubeconfigClient, loadKubeconfig } from '#client';
import { ClusterUsers } from '#cluster';
import { incarnationOf, namespaceUidAnnotation, restoredFromAnnotation } from '#teams';
import { Cluster } from 'nestor/testing';
import { addTeam, listTeams, removeTeam, setTeam } from '../../apps/nestor/src/team/team';
import { reserveDomain } from '../../apps/server/src/machine/dashboard/domain-objects';
import { continueNamespace } from '../../apps/server/src/backups/partial-restore/continue-namespace';
import { type Step } from '../../apps/server/src/backups/partial-restore/plan';
import { eventually } from '../tools/eventually';

const directory = mkdtempSync(join(tmpdir(), 'nestor-teams-'));
const options = { dataDir: directory, kubeconfig: join(directory, 'kubeconfig'), dryRun: false, force: false };
const backend = { service: { name: 'web', port: { number: 80 } } };
const container = { name: 'main', image: 'web' };
const clients: ClosableObjectClient[] = [];
let cluster: Cluster;
let admin: ClosableObjectClient;
let ann: ClosableObjectClient;
let outsider: ClosableObjectClient;
let printed: string[] = [];
let warnings: string[] = [];

async function connect(token?: string): Promise<ClosableObjectClient> {
  const access = { ...(await loadKubeconfig(options)), ...(token && { token, cert: undefined, key: undefined }) };
  clients.push(createKubeconfigClient(access, { userAgent: 'test', onWarning: (text) => warnings.push(text) }));
  return clients.at(-1)!;
}
const addUser = async (name: string, role: string, namespace: string) =>
  connect(await new ClusterUsers(admin).add(name, role, [namespace]));
const addNamespace = (name: string, labels = {}) => admin.create(resources.namespaces, { metadata: { name, labels } });
const labelsOf = async (name: string) =>
  (await admin.get(resources.namespaces, { namespace: '', name })).metadata?.labels;
const policiesOf = async (namespace: string) => (await admin.list(resources.networkPolicies, { namespace })).items;
const ingress = (namespace: string, host: string | undefined, metadata = {}, spec = {}) => ({
  metadata: { namespace, generateName: 'site-', ...metadata },
  spec: { rules: [{ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }], ...spec },
});
const annotated = (name: string, value: string) => ({
  annotations: { [`nginx.ingress.kubernetes.io/${name}`]: value },
});

beforeEach(() => {
  [printed, warnings] = [[], []];
  jest.spyOn(console, 'log').mockImplementation((line: string) => void printed.push(line));
});
beforeAll(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  writeFileSync(options.kubeconfig, cluster.kubeconfig);
  admin = await connect();
  await addTeam('shop', { ...options, domain: ['Shop.example.com.'], storage: '1Gi' });
  await addTeam('blog', { ...options, domain: ['blog.shop.example.com', 'www.example.org'] });
  await addNamespace('plain', { 'nestor.dev/team': 'shop' });
  ann = await addUser('ann', 'cluster-admin', 'shop');
  outsider = await addUser('outsider', 'edit', 'plain');
});
afterAll(async () => {
  for (const client of clients) await client.close();
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

describe('domains', () => {
  it.each(['shop.example.com', 'a.b.shop.example.com', '*.shop.example.com'])(
    'lets only the team route %s',
    async (host) => {
      await ann.create(resources.ingresses, ingress('shop', host), { dryRun: true });
      await expect(outsider.create(resources.ingresses, ingress('plain', host))).rejects.toThrow(
        `${host} belongs to the team shop`,
      );
    },
  );

  it.each([
    ['a longer domain of another team', ingress('shop', 'blog.shop.example.com'), 'belongs to the team blog'],
    [
      'a name that only ends alike',
      ingress('shop', 'myshop.example.com'),
      "nestor team set shop --domain 'myshop.example.com'",
    ],
    ['a rule without a host', ingress('shop', undefined), 'name a host'],
    [
      'a default backend',
      ingress('shop', 'shop.example.com', {}, { defaultBackend: backend }),
      'instead of a defaultBackend',
    ],
    ['a certificate', ingress('plain', 'a.test', {}, { tls: [{ hosts: ['shop.example.com'] }] }), 'the team shop'],
    ['an alias', ingress('plain', 'a.test', annotated('server-alias', 'b.test, SHOP.example.com')), 'the team shop'],
    ['a redirect', ingress('plain', 'example.org', annotated('from-to-www-redirect', 'True')), 'the team blog'],
  ])('refuses %s', async (_, object, cause) => {
    await expect(admin.create(resources.ingresses, object)).rejects.toThrow(cause);
  });

  it('gives a team no domain that another team has, or that another namespace serves', async () => {
    await outsider.create(resources.ingresses, ingress('plain', 'www.served.test', { name: 'served' }));
    await expect(addTeam('late', { ...options, domain: ['shop.example.com'] })).rejects.toThrow(
      'belongs to the team shop',
    );
    await expect(addTeam('late', { ...options, domain: ['served.test'] })).rejects.toThrow(
      'Ingress plain/served would lose',
    );
    await expect(labelsOf('late')).rejects.toThrow('not found');
  });

  it('applies to the routes of the Gateway API', async () => {
    const type = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute' };
    const routes = declareCustomResource<typeof type>(type.apiVersion, type.kind, { namespaced: true });
    const crd = buildCrd(routes, openObject({}), []);
    const annotations = { 'api-approved.kubernetes.io': 'unapproved' };
    await admin.create(resources.customResourceDefinitions, { ...crd, metadata: { ...crd.metadata, annotations } });
    const route = (host: string) => ({
      ...type,
      metadata: { namespace: 'plain', name: host },
      spec: { hostnames: [host] },
    });
    await eventually(() => admin.create(routes, route('routed.test')));
    await expect(admin.create(routes, route('shop.example.com'))).rejects.toThrow('belongs to the team shop');
    await expect(addTeam('late', { ...options, domain: ['routed.test'] })).rejects.toThrow(
      'HTTPRoute plain/routed.test would lose',
    );
  });

  it('warns about a host of another namespace, and refuses it for a Compose project', async () => {
    await outsider.create(resources.ingresses, ingress('plain', 'shared.test', { name: 'first' }));
    const project = ingress('default', 'shared.test', { labels: { 'compose.nestor.dev/project': 'app' } });
    await expect(admin.create(resources.ingresses, project)).rejects.toThrow('plain/first');
    await admin.create(resources.ingresses, ingress('default', 'shared.test'));
    expect(warnings).toEqual([expect.stringContaining('plain/first')]);
  });

  it('refuses a further taken domain for a Compose project that already shares one', async () => {
    const labels = { 'compose.nestor.dev/project': 'app' };
    const project = await admin.create(resources.ingresses, ingress('default', 'one.test', { labels }));
    const tls = [{ hosts: ['one.test', 'two.test'] }];
    await outsider.create(resources.ingresses, ingress('plain', 'one.test', {}, { tls }));
    const key = { namespace: 'default', name: project.metadata?.name ?? '' };
    await expect(admin.patch(resources.ingresses, key, 'merge', { spec: { tls } })).rejects.toThrow(
      'serves the domain two.test',
    );
  });

  it("reserves the dashboard's domain, even within a team's domain, until it is released", async () => {
    const route = (namespace: string, host: string) => admin.create(resources.ingresses, ingress(namespace, host));
    await reserveDomain(admin, 'admin.shop.example.com');
    await route('kube-system', 'admin.shop.example.com');
    await expect(route('shop', 'admin.shop.example.com')).rejects.toThrow('belongs to the dashboard');
    await reserveDomain(admin, 'admin.test');
    await expect(route('plain', 'admin.test')).rejects.toThrow('belongs to the dashboard');
    await expect(addTeam('late', { ...options, domain: ['admin.test'] })).rejects.toThrow('belongs to the dashboard');
    await reserveDomain(admin, null);
    await route('plain', 'admin.test');
    await expect(reserveDomain(admin, 'admin.test')).rejects.toThrow('serves admin.test; delete it first');
  });
});

describe('a member', () => {
  it('cannot lift the limits, even with all rights in the namespace', async () => {
    const key = { namespace: 'shop', name: 'nestor-team' };
    const patch = (metadata: object, subresource?: string) =>
      ann.patch(resources.namespaces, { namespace: '', name: 'shop' }, 'merge', { metadata }, { subresource });
    const opening = { namespace: 'shop', name: 'open', labels: { 'nestor.dev/team-policy': 'mine' } };
    for (const attempt of [
      () => ann.delete(resources.resourceQuotas, key),
      () => ann.patch(resources.resourceQuotas, key, 'merge', { status: { hard: null } }, { subresource: 'status' }),
      () => ann.deleteCollection(resources.networkPolicies, { namespace: 'shop' }),
      () => ann.create(resources.networkPolicies, { metadata: opening, spec: { podSelector: {}, ingress: [{}] } }),
      () => patch({ labels: { 'pod-security.kubernetes.io/enforce': null } }),
      () => patch({ labels: { 'nestor.dev/isolated': null } }, 'status'),
      () => patch({ annotations: { 'nestor.dev/domains': 'example.net' } }),
      ...[undefined, 'status'].map((part) => () => patch({ annotations: { [restoredFromAnnotation]: '{}' } }, part)),
    ])
      await expect(attempt()).rejects.toThrow('ask an administrator');
  });

  it.each([
    [{ priorityClassName: 'system-node-critical' }, 'remove priorityClassName'],
    [{ volumes: [{ name: 'root', hostPath: { path: '/' } }] }, 'a team uses claims'],
  ])('cannot run a pod with %j, unlike in a namespace with only the fair-share label', async (spec, advice) => {
    const pod = (namespace: string) => ({
      metadata: { namespace, name: 'pod' },
      spec: { containers: [container], ...spec },
    });
    await expect(ann.create(resources.pods, pod('shop'))).rejects.toThrow(advice);
    await outsider.create(resources.pods, pod('plain'), { dryRun: true });
  });

  it('may reach the dashboard, and retry only the certificates of the team', async () => {
    const viewer = await addUser('viewer', 'view', 'shop');
    const record = (name: string, verb = 'delete') => ({
      resourceAttributes: { verb, group: 'ingress.nestor.dev', resource: 'acmecertificates', name },
    });
    const dashboard = { nonResourceAttributes: { verb: 'post', path: '/nestor/v1/dashboard' } };
    const specs = [
      dashboard,
      record('shop.tls'),
      record('shop.tls', 'update'),
      record('blog.tls'),
      record('plain.tls'),
      record('', 'list'),
    ];
    const allowed = async (client: ClosableObjectClient) => {
      const reviews = await Promise.all(
        specs.map((spec) => client.create(resources.selfSubjectAccessReviews, { spec })),
      );
      return specs.filter((_, index) => reviews[index]?.status?.allowed);
    };
    expect(await Promise.all([ann, viewer, outsider].map(allowed))).toEqual([
      [dashboard, record('shop.tls')],
      [dashboard],
      [],
    ]);
  });

  it('opens only the target port of a published Service, for as long as it is published', async () => {
    const metadata = { namespace: 'shop', name: 'mail' };
    const spec = { type: 'LoadBalancer', selector: { app: 'mail' }, ports: [{ port: 2525, targetPort: 25 }] };
    await ann.create(resources.services, { metadata, spec });
    const opening = { podSelector: { matchLabels: spec.selector }, ingress: [{ ports: [{ port: 25 }] }] };
    await eventually(async () => expect(await policiesOf('shop')).toMatchObject([{}, { spec: opening }]));
    await expect(
      admin.create(resources.services, { metadata: { ...metadata, namespace: 'blog' }, spec }),
    ).rejects.toThrow('shop already publishes port 2525/TCP');
    await ann.delete(resources.services, metadata);
    await eventually(async () => expect(await policiesOf('shop')).toHaveLength(1));
  });
});

describe('nestor team', () => {
  it('previews what an existing namespace could not create again, and keeps those objects working', async () => {
    await addNamespace('old');
    const metadata = { namespace: 'old', name: 'app' };
    const template = { spec: { hostNetwork: true, restartPolicy: 'Never', containers: [container] } };
    await admin.create(resources.cronJobs, {
      metadata,
      spec: { schedule: '@yearly', suspend: true, jobTemplate: { spec: { template } } },
    });
    await admin.create(resources.services, { metadata, spec: { externalIPs: ['192.0.2.9'], ports: [{ port: 8080 }] } });
    await admin.create(resources.persistentVolumeClaims, {
      metadata,
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '20Gi' } } },
    });
    await admin.create(resources.ingresses, ingress('old', 'old.test', metadata));
    expect(await new ClusterUsers(admin).describeReach('old')).toMatch(/files and keys.*nestor team add old$/);

    await expect(addTeam('old', options)).rejects.toThrow('--force');
    expect(printed.join('\n')).toMatch(
      /Ingress old\/app.*old\.test.*\n.*externalIPs.*\n.*CronJob.*hostNetwork.*\n.*needs 20Gi/,
    );
    await addTeam('old', { ...options, dryRun: true, force: true });
    expect(await labelsOf('old')).toEqual({ 'kubernetes.io/metadata.name': 'old' });
    await addTeam('old', { ...options, force: true });
    await admin.patch(resources.ingresses, metadata, 'merge', { metadata: { labels: { changed: 'yes' } } });
  });

  it('changes and removes a team of two namespaces, whose contents stay', async () => {
    await addNamespace('lab-b', { 'pod-security.kubernetes.io/enforce': 'restricted' });
    await addTeam('lab', { ...options, domain: ['lab.test'], storage: '3Gi', memory: '2Gi', cpu: '1' });
    await setTeam('lab', { ...options, namespace: ['lab-b'], quota: ['pods=7'], cpu: 'none' });
    await admin.create(resources.pods, {
      metadata: { namespace: 'lab', name: 'web' },
      spec: { containers: [container] },
    });
    await listTeams(options);
    expect(printed.at(-1)).toMatch(/lab +lab.test +0\/3Gi +1\/7 +512Mi\/2Gi +-\nlab +lab-b +lab.test +0\/3Gi +0\/7/);
    for (const namespace of ['lab', 'lab-b']) await admin.create(resources.ingresses, ingress(namespace, 'lab.test'));
    await expect(setTeam('lab', { ...options, removeDomain: ['lab.test'] })).rejects.toThrow('--force');
    await expect(setTeam('lab', { ...options, removeNamespace: ['lab-b'] })).rejects.toThrow(
      'would lose the host lab.test',
    );

    await removeTeam('lab', options);
    await eventually(async () => expect(await policiesOf('lab')).toEqual([]));
    expect((await admin.list(resources.resourceQuotas, { namespace: 'lab' })).items).toEqual([]);
    expect((await admin.list(resources.pods, { namespace: 'lab' })).items).toHaveLength(1);
    expect(await labelsOf('lab-b')).toMatchObject({ 'pod-security.kubernetes.io/enforce': 'restricted' });
  });

  it('counts the default limits of containers in the preview of a memory limit', async () => {
    await addTeam('tight', options);
    await admin.create(resources.pods, {
      metadata: { namespace: 'tight', name: 'web' },
      spec: { containers: [container] },
    });
    await expect(setTeam('tight', { ...options, memory: '500Mi' })).rejects.toThrow('--force');
    expect(printed.at(-1)).toContain('needs 512Mi of limits.memory');
  });

  it('gives a member a further namespace, with the same token', async () => {
    await addTeam('wide', { ...options, namespace: ['wide-a', 'wide-b'] });
    const member = await addUser('member', 'edit', 'wide-a');
    const read = () => member.list(resources.secrets, { namespace: 'wide-b' });
    await expect(read()).rejects.toThrow('cannot list');
    await new ClusterUsers(admin).grant('member', 'edit', 'wide-b');
    await eventually(read);
  });

  it("does not hold up the deletion of a team's namespace", async () => {
    await addTeam('brief', options);
    await admin.delete(resources.namespaces, { namespace: '', name: 'brief' });
    await eventually(() => expect(labelsOf('brief')).rejects.toThrow('not found'));
  });

  it.each([
    [{ storage: '50' }, 'write it like 50Gi'],
    [{ quota: ['pod=3'] }, 'standard resource'],
    [{ domain: ['https://bad.test'] }, 'is not a domain'],
    [{ namespace: ['bad', 'shop'] }, 'belongs to the team shop'],
    [{ namespace: ['bad', 'kube-system'] }, 'belongs to the cluster'],
  ])('refuses %j, and changes nothing', async (flags, cause) => {
    await expect(addTeam('bad', { ...options, ...flags })).rejects.toThrow(cause);
    await expect(labelsOf('bad')).rejects.toThrow('not found');
  });
});

describe('a name that is used again', () => {
  const readNamespace = (name: string) => admin.get(resources.namespaces, { namespace: '', name });
  const deleteNamespace = async (name: string): Promise<void> => {
    await admin.delete(resources.namespaces, { namespace: '', name });
    await eventually(() => expect(readNamespace(name)).rejects.toThrow('not found'));
  };
  /** Creates the namespace for a team of the same name as its member. @returns the member's token */
  const giveTo = async (team: string, namespace: string): Promise<string> => {
    await addTeam(team, { ...options, namespace: [namespace] });
    return new ClusterUsers(admin).add(team, 'cluster-admin', [namespace]);
  };
  const addSecret = (namespace: string, name: string) =>
    admin.create(resources.secrets, { metadata: { namespace, name } });
  const open = async (token: string, path: string): Promise<IncomingMessage> => {
    const { server, ca } = await loadKubeconfig(options);
    const request = get(server + path, { ca, headers: { authorization: `Bearer ${token}` }, agent: false });
    return ((await once(request, 'response')) as [IncomingMessage])[0];
  };
  const read = async (token: string, path: string): Promise<string> => readText(await open(token, path));

  it("shows no member the Secrets of the other team's time through watches and old revisions", async () => {
    const path = '/api/v1/namespaces/turns/secrets';
    const first = await giveTo('first', 'turns');
    const { metadata: old } = await addSecret('turns', 'of-first');
    const openWatch = readText(await open(first, `${path}?watch=true&timeoutSeconds=15`));
    await deleteNamespace('turns');
    const second = await giveTo('second', 'turns');
    const { metadata: own } = await addSecret('turns', 'of-second');
    expect((await openWatch).match(/of-(first|second)/g)).toEqual(['of-first', 'of-first']);

    // The member's own past stays readable, although the Namespace has changed since.
    await admin.patch(resources.namespaces, { namespace: '', name: 'turns' }, 'merge', {
      metadata: { labels: { a: 'b' } },
    });
    const queriesAt = (revision = '') => [
      `resourceVersionMatch=Exact&resourceVersion=${revision}`,
      `watch=true&timeoutSeconds=1&resourceVersion=${Number(revision) - 1}`,
    ];
    const readAll = (token: string, revision?: string) =>
      Promise.all(queriesAt(revision).map((query) => read(token, `${path}?${query}`)));
    const both = (pattern: RegExp): unknown[] => [expect.stringMatching(pattern), expect.stringMatching(pattern)];
    const operator = await new ClusterUsers(admin).add('operator', 'cluster-admin', []);
    expect(await readAll(second, old?.resourceVersion)).toEqual(both(/"code":410/));
    expect(await readAll(second, own?.resourceVersion)).toEqual(both(/of-second/));
    expect(await readAll(operator, old?.resourceVersion)).toEqual(both(/of-first/));
    const deletion = { method: 'DELETE', path: `${path}?${queriesAt(old?.resourceVersion)[0]}` } as const;
    await expect((await connect(second)).raw(deletion)).rejects.toThrow('too old');
  });

  it("hides an earlier namespace's certificate records, also from a watch of their past", async () => {
    await admin.create(resources.customResourceDefinitions, buildCrd(acmeCertificates, openObject({}), []));
    await addNamespace('sites');
    const { uid = '' } = (await readNamespace('sites')).metadata ?? {};
    const key = { namespace: '', name: 'sites.tls' };
    const record = {
      metadata: { name: key.name, annotations: { [namespaceUidAnnotation]: uid } },
      spec: { namespace: 'sites', secretName: 'tls', hosts: ['earlier.test'], directory: '', email: '' },
      status: {},
    };
    await eventually(() => admin.create(acmeCertificates, record));
    await deleteNamespace('sites');
    const token = await giveTo('later', 'sites');
    const member = await connect(token);
    await expect(member.get(acmeCertificates, key)).rejects.toThrow('cannot get');
    await expect(member.delete(acmeCertificates, key)).rejects.toThrow('cannot delete');

    const { metadata: now } = await readNamespace('sites');
    const { metadata: before } = await admin.patch(acmeCertificates, key, 'merge', { status: { problem: 'retired' } });
    const annotations = { [namespaceUidAnnotation]: now?.uid };
    await admin.patch(acmeCertificates, key, 'merge', { metadata: { annotations }, spec: { hosts: ['later.test'] } });
    expect((await member.get(acmeCertificates, key)).spec.hosts).toEqual(['later.test']);
    const path = `/apis/ingress.nestor.dev/v1alpha1/acmecertificates?fieldSelector=metadata.name=${key.name}`;
    const watched = await read(token, `${path}&watch=true&timeoutSeconds=1&resourceVersion=${now?.resourceVersion}`);
    expect(watched.match(/\w+\.test/g)).toEqual(['later.test']);
    const listed = await read(token, `${path}&resourceVersionMatch=Exact&resourceVersion=${before?.resourceVersion}`);
    expect(JSON.parse(listed)).toMatchObject({ items: [] });
  });

  it("continues a saved namespace's incarnation, but not in a copy or for another team", async () => {
    await addTeam('saved', options);
    const object = await readNamespace('saved');
    const savedAt = new Date().toISOString();
    const restore = async (name: string, existing?: object): Promise<string[]> => {
      const step = { saved: { resource: 'core/namespaces', object }, manifest: { metadata: { name } }, existing };
      await continueNamespace(admin, step as Step, savedAt);
      return incarnationOf(await readNamespace(name))
        .slice(1)
        .map(({ uid }) => uid);
    };
    expect(await restore('saved', object)).toEqual([]);
    await addNamespace('copy');
    expect(await restore('copy')).toEqual([]);
    await deleteNamespace('saved');
    await addTeam('between', { ...options, namespace: ['saved'] });
    expect(await restore('saved', await readNamespace('saved'))).toEqual([]);
    await deleteNamespace('saved');
    await addNamespace('saved', object.metadata?.labels);
    expect(await restore('saved')).toEqual([object.metadata?.uid]);

    // As --overwrite does.
    const existing = await readNamespace('saved');
    await admin.patch(resources.namespaces, { namespace: '', name: 'saved' }, 'merge', {
      metadata: { annotations: null },
    });
    expect(await restore('saved', existing)).toEqual([object.metadata?.uid]);
  });

  it('gives a new user neither the token nor the restored roles of a removed one, and names other bindings', async () => {
    const users = new ClusterUsers(admin);
    await addNamespace('former');
    const removedToken = await users.add('kim', 'edit', ['former']);
    const { metadata, roleRef, subjects } = await admin.get(resources.roleBindings, {
      namespace: 'former',
      name: 'nestor-user:kim',
    });
    const saved = { metadata: { ...metadata, uid: undefined, resourceVersion: undefined }, roleRef, subjects };
    await admin.delete(resources.roleBindings, { namespace: 'former', name: 'nestor-user:kim' });
    await admin.create(resources.roleBindings, saved);
    await addTeam('heir', { ...options, namespace: ['former'] });
    expect(printed).toContainEqual(expect.stringContaining('These users keep their roles in former: kim.'));

    await users.remove('kim');
    const added = await addUser('kim', 'edit', 'plain');
    // Not with a client, which would load the administrator's kubeconfig again after a 401.
    expect(await read(removedToken, '/api/v1/namespaces/plain/pods')).toContain('"code":401');
    await expect(added.list(resources.pods, { namespace: 'former' })).rejects.toThrow('cannot list');
    await expect(admin.create(resources.roleBindings, saved)).rejects.toThrow('an earlier user named kim');
    await admin.create(resources.roleBindings, { metadata: { namespace: 'former', name: 'own' }, roleRef, subjects });
    expect(await users.findInheritedRoles('kim')).toMatchObject([{ name: 'inherit-role:former/own' }]);
  });
});
