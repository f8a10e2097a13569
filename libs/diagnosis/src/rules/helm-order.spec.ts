import { type Container, type PodSpec } from '#api';
import { type KubernetesObject } from '#machinery';
import { formatRef, refOf } from '../problem';
import { diagnose } from '../diagnose';
import { neededResources, type PlannedObject } from '../snapshot';

function object(kind: string, name: string, fields: object = {}): KubernetesObject {
  const needed = neededResources.find((each) => each.kind === kind);
  const namespace = needed?.namespaced === false || kind === 'CustomResourceDefinition' ? undefined : 'shop';
  return { apiVersion: needed?.apiVersion ?? 'example.com/v1', kind, metadata: { namespace, name }, ...fields };
}

function hook(manifest: KubernetesObject, events: string, weight = '', policy = ''): KubernetesObject {
  const annotations = { 'helm.sh/hook': events, 'helm.sh/hook-weight': weight, 'helm.sh/hook-delete-policy': policy };
  return { ...manifest, metadata: { ...manifest.metadata, annotations } };
}

function workload(kind: string, name: string, container: Partial<Container>, pod: Partial<PodSpec> = {}) {
  const spec = { containers: [{ name: 'main', ...container }], ...pod };
  return object(kind, name, { spec: { template: { metadata: { labels: { app: name } }, spec } } });
}

/** The causes as `id object: needed name`. */
function causesIn(manifests: KubernetesObject[], changes: Record<string, Partial<PlannedObject>> = {}): string[] {
  const planned = manifests.map((manifest) => ({
    ref: refOf(manifest),
    manifest,
    release: 'shop',
    ...changes[manifest.kind ?? ''],
  }));
  const installation = { namespace: 'shop', objects: planned };
  return diagnose({ objects: manifests, listed: [], now: 0, isSimulated: true, installation }).map(
    ({ id, object: user, params }) => `${id} ${formatRef(user)}: ${params['name']}`,
  );
}

const settings = object('ConfigMap', 'settings');
const reading = { envFrom: [{ configMapRef: { name: 'settings' } }] };
const job = (container: Partial<Container> = reading, pod?: Partial<PodSpec>) =>
  workload('Job', 'migrate', container, pod);
const web = workload('Deployment', 'web', reading);
const pre = (manifest: KubernetesObject, weight?: string, policy?: string) =>
  hook(manifest, 'pre-install', weight, policy);
const post = (manifest: KubernetesObject, weight?: string) => hook(manifest, 'post-install', weight);
const late = (name: string) => [`helm-creates-later job/migrate: ${name}`];

const account = object('ServiceAccount', 'admin');
const role = object('Role', 'reader');
const binding = object('RoleBinding', 'access', {
  roleRef: { kind: 'Role', name: 'reader' },
  subjects: [{ kind: 'ServiceAccount', name: 'admin', namespace: 'shop' }],
});
const asAdmin = { serviceAccountName: 'admin' };
const claim = object('PersistentVolumeClaim', 'data', {
  spec: { storageClassName: 'fast' },
  status: { phase: 'Bound' },
});
const withClaim = job({}, { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] });
const database = workload('StatefulSet', 'db', {});
const service = object('Service', 'db', { spec: { selector: { app: 'db' }, ports: [{ port: 5432 }] } });
const connecting = job({ env: [{ name: 'DB_HOST', value: 'db' }] });
const crd = object('CustomResourceDefinition', 'widgets.example.com', {
  spec: { group: 'example.com', names: { kind: 'Widget' } },
});
const widget = object('Widget', 'blue');

it.each<[string, KubernetesObject[], string[]]>([
  ['an ordinary ConfigMap', [settings, pre(job())], late('settings')],
  ['a hook with a higher weight', [pre(settings, '10'), pre(job(), '9')], late('settings')],
  ['a hook with the same weight and a later name', [pre(settings), pre(job())], late('settings')],
  ['a post-install hook of a pre-install hook', [post(settings, '-1'), pre(job())], late('settings')],
  ['a later post-install hook', [post(settings, '1'), post(job())], late('settings')],
  ['a Secret', [object('Secret', 'db'), pre(job({ envFrom: [{ secretRef: { name: 'db' } }] }))], late('db')],
  ['a ServiceAccount', [account, pre(job({}, asAdmin))], late('admin')],
  ['a claim', [claim, pre(withClaim)], late('data')],
  ['the class of a claim', [object('StorageClass', 'fast'), pre(claim), pre(withClaim)], late('fast')],
  ['a Service', [service, database, pre(connecting)], late('db')],
  ['the pods of a Service', [pre(service), database, pre(connecting)], late('db')],
  ['a RoleBinding', [pre(account), pre(role, '-1'), binding, pre(job({}, asAdmin))], late('access')],
  ['a Role', [pre(account), role, pre(binding), pre(job({}, asAdmin))], late('reader')],
  ['a deleted hook', [pre(settings, '', 'hook-succeeded'), web], ['helm-deletes-hook deployment/web: settings']],
  [
    'a hook that is deleted before the next event',
    [pre(settings, '-1', 'before-hook-creation, hook-succeeded'), post(job())],
    ['helm-deletes-hook job/migrate: settings'],
  ],
  ['a hook of upgrades', [hook(settings, 'pre-upgrade'), web], ['helm-skips-hook deployment/web: settings']],
  ['a CRD among the templates', [crd, widget], ['helm-crd-in-templates widget/blue: widgets.example.com']],
  ['a CRD in a hook', [pre(crd), widget], ['helm-crd-in-templates widget/blue: widgets.example.com']],
  ['the CRD of a hook', [crd, pre(widget)], ['helm-creates-later widget/blue: widgets.example.com']],
])('finds the need for %s', (_name, manifests, causes) => {
  expect(causesIn(manifests)).toEqual(causes);
});

it.each<[string, KubernetesObject[]]>([
  ['a hook with a lower weight', [pre(settings, '-5', 'hook-succeeded'), pre(job())]],
  ['a hook with the same weight and an earlier name', [pre(settings), pre(workload('Job', 'upgrade', reading))]],
  [
    'an optional ConfigMap',
    [settings, pre(job({ envFrom: [{ configMapRef: { name: 'settings', optional: true } }] }))],
  ],
  ['a post-install hook that uses ordinary objects', [settings, post(job())]],
  ['a pre-upgrade hook that uses ordinary objects', [settings, hook(job(), 'pre-upgrade')]],
  ['a test that uses ordinary objects', [settings, hook(job(), 'test')]],
  ['a hook for which Helm does not wait', [settings, pre(web)]],
  ['a hook that stays', [pre(settings), web, post(job())]],
  [
    'a ConfigMap that is a hook and an ordinary object',
    [settings, pre(settings, '-1', 'hook-succeeded'), pre(job()), web],
  ],
  [
    'a hook that is created for both events',
    [hook(settings, 'pre-install,post-install', '-1', 'hook-succeeded'), post(job())],
  ],
  [
    'a hook that shares the account of the application',
    [pre(account), role, binding, pre(job({}, asAdmin)), workload('Deployment', 'web', {}, asAdmin)],
  ],
  ['a custom resource in a post-install hook', [crd, post(widget)]],
])('accepts %s', (_name, manifests) => {
  expect(causesIn(manifests)).toEqual([]);
});

it('takes the folder crds, and objects from outside of the release, to be installed first', () => {
  const changes = { CustomResourceDefinition: { isInCrdsFolder: true }, ConfigMap: { release: undefined } };
  expect(causesIn([crd, widget, settings, pre(job())], changes)).toEqual([]);
});
