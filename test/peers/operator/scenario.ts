import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Injectable, type Type } from '@nestjs/common';
import { findKind, parseGroupVersion } from '#api';
import { createTransportClient, loadKubeconfig, type ObjectClient } from '#client';
import { type KubernetesObject, objectKey, systemClock } from '#machinery';
import {
  connect,
  ConversionWebhook,
  createLogger,
  defineResource,
  defineVersion,
  Denied,
  InjectLister,
  isConditionTrue,
  KubeClient,
  type Lister,
  manifestsOf,
  type ObjectOf,
  Operator,
  resources,
  type RunningOperator,
  startOperator,
  type StartOptions,
  ValidatingWebhook,
} from '#operator';
import { kubeconfig as kubeconfigText } from '#pki';
import { z } from 'zod';
import { SiteOperator } from '../../../examples/operator/src/operator';
import { Site } from '../../../examples/operator/src/site';
import { eventually } from '../../tools/eventually';
import { kubectlPath } from '../../tools/kubernetes-clients';
import { Backup, BackupOperator, BackupV1alpha1 } from './backup-operator';
import { documentedExamples } from './documented-examples';

const key = (name: string) => ({ namespace: 'default', name });

/**
 * Tests that pass against any API server, also one without controllers and nodes.
 * @param kubeconfigOf returns the text of the administrator's kubeconfig, once the server runs
 */
export function describeOperators(kubeconfigOf: () => string): void {
  let admin: ObjectClient & { close(): Promise<void> };
  let log: string[];
  const running: RunningOperator[] = [];

  async function start(module: Type<unknown>, options: StartOptions): Promise<RunningOperator> {
    const logger = createLogger('test', { level: 'warn', destination: { write: (line) => void log.push(line) } });
    running.push(await startOperator(module, { kubeconfig: kubeconfigOf(), logger, ...options }));
    return running.at(-1)!;
  }

  async function apply(objects: readonly KubernetesObject[]): Promise<void> {
    for (const object of objects) {
      const { group, version } = parseGroupVersion(object.apiVersion!);
      const resource = findKind(group, version, object.kind!)!;
      await admin.patch(resource, objectKey(object), 'apply', object, { fieldManager: 'test', force: true });
    }
  }

  async function kubectl(command: string, items: readonly KubernetesObject[]): Promise<void> {
    const cwd = await mkdtemp(join(tmpdir(), 'nestor-operator-'));
    await writeFile(join(cwd, 'config'), kubeconfigOf());
    await writeFile(join(cwd, 'list.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    const args = `${command} -f list.json --kubeconfig config --cache-dir cache`.split(' ');
    await promisify(execFile)(await kubectlPath('v36'), args, { cwd }).finally(() => rm(cwd, { recursive: true }));
  }

  async function asServiceAccount(namespace: string, name: string): Promise<string> {
    const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} };
    const account = { namespace, name };
    const { status } = await admin.createSubresource<object, { status: { token: string } }>(
      resources.serviceAccounts,
      account,
      'token',
      request,
    );
    const { server, ca } = await loadKubeconfig({ content: kubeconfigOf() });
    return kubeconfigText({ server, caPem: String(ca), credentials: { token: status.token }, namespace });
  }

  const createSite = (name: string, spec: object = {}) =>
    admin.create(Site, { metadata: key(name), spec: { html: 'Hi', ...spec } as never });

  beforeAll(async () => {
    const connection = await connect({ kubeconfig: kubeconfigOf() });
    admin = createTransportClient(connection, { clock: systemClock, random: Math.random });
  });
  afterAll(() => admin.close());
  beforeEach(() => void (log = []));
  afterEach(() => Promise.all(running.splice(0).map((operator) => operator.stop())));

  it('runs the example: defaults, webhooks, owned objects, status and scale', async () => {
    await start(SiteOperator, { install: true });
    const dryRun = () => admin.create(Site, { metadata: key('a.b'), spec: { html: '' } as never }, { dryRun: true });
    await eventually(() => expect(dryRun()).rejects.toThrow('a Site names its Service'));
    await expect(createSite('none', { replicas: 0 })).rejects.toThrow('spec.replicas');
    const site = await createSite('shop');
    expect(site.spec.replicas).toBe(1);
    expect(site.metadata?.annotations).toHaveProperty(['example.com/created-by']);
    await expect(admin.patch(Site, key('shop'), 'merge', { spec: { exposure: 'NodePort' } })).rejects.toThrow(
      'cannot be changed',
    );

    await admin.patch(Site, key('shop'), 'merge', { spec: { replicas: 2 } }, { subresource: 'scale' });
    const deployment = await eventually(async () => {
      const found = await admin.get(resources.deployments, key('shop'));
      expect(found.spec?.replicas).toBe(2);
      return found;
    });
    expect(deployment.metadata?.ownerReferences).toMatchObject([{ uid: site.metadata?.uid, controller: true }]);
    const status = { replicas: 2, readyReplicas: 2 };
    await admin.patch(resources.deployments, key('shop'), 'merge', { status }, { subresource: 'status' });
    await eventually(async () => {
      const conditions = [{ type: 'Ready', status: 'True', observedGeneration: 2 }];
      expect((await admin.get(Site, key('shop'))).status).toMatchObject({ observedGeneration: 2, conditions });
      const { items } = await admin.list(resources.events, { fieldSelector: 'involvedObject.kind=Site' });
      expect(items).toMatchObject([{ reason: 'Serving' }]);
    });

    await admin.delete(resources.configMaps, key('shop'));
    await eventually(() => admin.get(resources.configMaps, key('shop')));
    expect(log.join()).not.toContain('reconciling failed');
  });

  it('validates by the schema, converts between versions, and cleans up with a finalizer', async () => {
    await start(BackupOperator, { install: true });
    const create = (spec: object) => admin.create(Backup, { metadata: key('b'), spec } as never, { dryRun: true });
    const spec = { note: null, mode: null, port: 'http', extra: [{ a: 1 }], target: { type: 's3', bucket: 'b' } };
    expect((await eventually(() => create(spec))).spec).toEqual({ ...spec, keepHours: 24 });
    const invalid = [{ keepHours: 0 }, { keepHours: 13 }, { port: 0 }, { port: 'A' }, { mode: 'x' }, { host: '-' }];
    for (const each of [...invalid, { labels: { a: 1 } }, { target: { type: 's3', path: '/' } }]) {
      await expect(create(each)).rejects.toThrow('is invalid');
    }

    await admin.create(BackupV1alpha1, { metadata: key('weekly'), spec: { keepDays: 7 } });
    await eventually(async () =>
      expect(isConditionTrue((await admin.get(Backup, key('weekly'))).status, 'Ready')).toBe(true),
    );
    expect(await admin.get(Backup, key('weekly'))).toMatchObject({
      metadata: { finalizers: ['example.com/archive'] },
      spec: { keepHours: 168 },
    });
    await admin.delete(Backup, key('weekly'));
    await eventually(() => expect(admin.get(Backup, key('weekly'))).rejects.toThrow('not found'));
    await expect(admin.get(resources.configMaps, key('weekly'))).rejects.toThrow('not found');
  });

  it('lets an object be deleted that its own webhook would refuse today', async () => {
    @Injectable()
    class Strict {
      @ValidatingWebhook({ for: Backup, operations: ['UPDATE'] })
      check(): void {
        throw new Denied('a new rule');
      }
    }
    @Operator({ name: 'backup-operator', imports: [BackupOperator], providers: [Strict] })
    class StrictOperator {}

    await start(StrictOperator, { install: true });
    const held = ['example.com/other'];
    await admin.create(Backup, { metadata: { ...key('old'), finalizers: held }, spec: { keepHours: 1 } });
    await eventually(() => admin.get(resources.configMaps, key('old')));
    const release = (spec: object, dryRun: boolean) =>
      admin.patch(Backup, key('old'), 'merge', { metadata: { finalizers: [] }, spec }, { dryRun });
    await eventually(() => expect(release({}, true)).rejects.toThrow('a new rule'));
    await admin.delete(Backup, key('old'));
    await eventually(async () => expect((await admin.get(Backup, key('old'))).metadata?.finalizers).toEqual(held));
    await expect(release({ keepHours: 2 }, true)).rejects.toThrow('a new rule');
    await release({}, false);
  });

  it.each(['Webhook', 'None'])(
    "refuses to apply a field that another manager's version lacks, with conversion %s",
    async (kind) => {
      const spec = z.object({ a: z.int().optional() });
      const New = defineResource({
        group: 'example.com',
        version: 'v2',
        kind,
        spec: spec.extend({ b: z.int().optional() }),
      });
      const Old = defineVersion(New, { version: 'v1', spec });
      @Injectable()
      class Versions {
        @ConversionWebhook({ from: New, to: Old })
        down(object: ObjectOf<typeof New>) {
          return object;
        }

        @ConversionWebhook({ from: Old, to: New })
        up(object: ObjectOf<typeof Old>) {
          return object;
        }
      }
      @Operator({ name: 'careless', providers: [Versions] })
      class Careless {}

      if (kind === 'Webhook') await start(Careless, { install: true });
      else {
        const crd = manifestsOf(Careless).find((each) => each.kind === 'CustomResourceDefinition') as { spec: object };
        await apply([{ ...crd, spec: { ...crd.spec, conversion: undefined } } as KubernetesObject]);
      }
      await eventually(() => admin.create(Old, { metadata: key('a'), spec: { a: 1 } }));
      const applyNew = (fields: object) =>
        admin.patch(
          New,
          key('a'),
          'apply',
          { apiVersion: 'example.com/v2', kind, metadata: key('a'), spec: fields },
          { fieldManager: 'new' },
        );
      const refusal = (prefix: string) => ({
        status: { code: 500, message: `${prefix}.spec.b: field not declared in schema` },
      });
      await expect(applyNew({ b: 1 })).rejects.toMatchObject(refusal('failed to convert new object: '));
      await applyNew({ a: 1 });
      await expect(applyNew({ b: 1 })).rejects.toMatchObject(
        refusal(
          'failed to prune fields: failed add back owned items: failed to convert merged object at version example.com/v1: ',
        ),
      );
      expect((await admin.patch(New, key('a'), 'merge', { spec: { b: 1 } })).spec).toEqual({ a: 1, b: 1 });
    },
  );

  it('names a missing permission, and works with the generated roles in one namespace', async () => {
    const manifests = manifestsOf(SiteOperator, { watchNamespace: 'default' });
    const ofKinds = (kinds: RegExp) => manifests.filter(({ kind = '' }) => kinds.test(kind));
    await apply(ofKinds(/^(Namespace|CustomResourceDefinition|ServiceAccount)$/));
    const kubeconfig = await asServiceAccount('site-operator', 'site-operator');
    // A busy machine must not cost the leader its Lease.
    const leaderElection = { retryPeriodMs: 200, renewDeadlineMs: 200_000, leaseDurationMs: 300_000 };
    const options = { kubeconfig, watchNamespace: 'default', leaderElection, healthPort: 0 };
    const first = await start(SiteOperator, options);
    const read = (path: string) => fetch(`http://127.0.0.1:${first.healthPort}${path}`);
    await eventually(() =>
      expect(log.join()).toMatch(/missing permission: .*cannot get resource ..leases.*@Permissions/),
    );
    await eventually(() => expect(first.problems().join()).toMatch(/cannot list sites.example.com: .*forbidden/));
    expect([(await read('/livez')).status, (await read('/readyz')).status]).toEqual([200, 500]);

    await apply(ofKinds(/Role/));
    await eventually(() => createSite('blog'));
    await eventually(() => admin.get(resources.deployments, key('blog')));
    await eventually(async () => expect((await read('/readyz')).status).toBe(200));
    expect(await (await read('/metrics')).text()).toContain('leader_election_master_status{name="site-operator"} 1');

    const second = await start(SiteOperator, options);
    expect(second.isLeader()).toBe(false);
    await first.stop();
    await createSite('wiki');
    await eventually(async () =>
      expect((await admin.get(Site, key('wiki'))).status?.url).toBe('http://wiki.default.svc'),
    );
  });

  it('shares one certificate among replicas, and injects its CA', async () => {
    await apply(manifestsOf(SiteOperator).filter(({ kind }) => kind !== 'Deployment'));
    const kubeconfig = await asServiceAccount('site-operator', 'site-operator');
    const replicas = await Promise.all([1, 2].map(() => start(SiteOperator, { kubeconfig, webhookPort: 0 })));
    await eventually(() => expect(replicas.flatMap((replica) => replica.problems())).toEqual([]), 60_000);
    const { data } = await admin.get(resources.secrets, { namespace: 'site-operator', name: 'site-operator-webhook' });
    for (const resource of [resources.mutatingWebhookConfigurations, resources.validatingWebhookConfigurations]) {
      const { webhooks } = await admin.get(resource, { namespace: '', name: 'site-operator' });
      expect(webhooks).toMatchObject([{ clientConfig: { caBundle: data?.['ca.crt'] } }]);
    }
    await expect(start(SiteOperator, { install: true })).rejects.toThrow('site-operator is deployed in this cluster');
    for (const resource of [resources.mutatingWebhookConfigurations, resources.validatingWebhookConfigurations]) {
      await admin.delete(resource, { namespace: '', name: 'site-operator' });
    }
  });

  describe('the examples in the docs', () => {
    const docs = documentedExamples();
    const objectsOf = (module: Type<unknown>, kind: RegExp) =>
      manifestsOf(module).filter((each) => kind.test(each.kind!));

    it('Read it: publishes the page of a Site, and can be deployed after a crash', async () => {
      const operator = await start(docs.SiteOperator, { install: true });
      await eventually(() => admin.create(docs.Site, { metadata: key('hello'), spec: { html: 'Hello' } }));
      await eventually(async () =>
        expect(isConditionTrue((await admin.get(Site, key('hello'))).status, 'Ready')).toBe(true),
      );
      expect((await admin.get(resources.configMaps, key('hello'))).data).toEqual({ 'index.html': 'Hello' });
      await operator.kill();
      await kubectl('apply', manifestsOf(docs.SiteOperator));
      await kubectl('delete', objectsOf(docs.SiteOperator, /WebhookConfiguration/));
    });

    it('Versions and Permissions: applies the status of an old object, and alternates with a deployment', async () => {
      @Operator({ name: 'versions', providers: [docs.BackupVersions, docs.Permitted] })
      class Versions {}
      const target = async () =>
        (await admin.get(resources.customResourceDefinitions, { namespace: '', name: 'backups.backups.example.com' }))
          .spec.conversion?.webhook?.clientConfig;

      const operator = await start(Versions, { install: true });
      await eventually(() => admin.create(docs.BackupV1alpha1, { metadata: key('a'), spec: { keepDays: 2 } }));
      const client = operator.get(KubeClient);
      await client.applyStatus(docs.Backup, (await client.find(docs.Backup, key('a')))!, { archive: 'x' });
      expect(await admin.get(docs.BackupV1alpha1, key('a'))).toMatchObject({
        spec: { keepDays: 2 },
        status: { archive: 'x' },
      });
      await operator.stop();
      expect(await target()).not.toHaveProperty('url');

      await kubectl('apply --server-side', manifestsOf(Versions));
      await expect(start(Versions, { install: true })).rejects.toThrow('versions is deployed in this cluster');
      await kubectl('delete', objectsOf(Versions, /^Service$/));
      const again = await start(Versions, { install: true });
      await kubectl('apply', manifestsOf(Versions, { namespace: 'default' }));
      await again.stop();
      expect(await target()).toMatchObject({ service: { namespace: 'default' } });
    });

    it('Caches: does not take over an object that the selector hides', async () => {
      await admin.create(resources.configMaps, { metadata: { ...key('taken'), labels: { owner: 'helm' } } });
      await start(docs.SmallOperator, { install: true });
      await eventually(() => admin.create(docs.Site, { metadata: key('taken'), spec: { html: '' } }));
      await eventually(() => expect(log.join()).toContain('the ConfigMap taken exists'));
    });
  });

  it('lists and watches only the objects that caches selects', async () => {
    @Injectable()
    class Reader {
      constructor(@InjectLister(resources.secrets) readonly secrets: Lister<KubernetesObject>) {}
    }
    @Operator({
      name: 'reader',
      providers: [Reader],
      caches: [{ for: resources.secrets, labelSelector: 'a', fieldSelector: 'type=x' }],
    })
    class Reading {}
    const createThree = async (name: string) => {
      await admin.create(resources.secrets, { metadata: key(`${name}-1`), type: 'x' });
      await admin.create(resources.secrets, { metadata: { ...key(`${name}-2`), labels: { a: '' } } });
      await admin.create(resources.secrets, { metadata: { ...key(name), labels: { a: '' } }, type: 'x' });
    };

    await createThree('listed');
    const { secrets } = (await start(Reading, {})).get(Reader);
    const names = () =>
      secrets
        .list()
        .map(({ metadata }) => metadata.name)
        .sort();
    await eventually(() => expect(names()).toEqual(['listed']));
    await createThree('watched');
    await eventually(() => expect(names()).toEqual(['listed', 'watched']));
  });
}
