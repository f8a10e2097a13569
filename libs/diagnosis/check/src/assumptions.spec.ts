import { type Problem, type ProblemId, refOf } from '#diagnosis';
import { type KubernetesObject } from '#machinery';
import { judge, type TargetCluster, withProvenSeverity } from './assumptions';
import { type Manifest } from './manifests';

const manifest = (object: KubernetesObject): Manifest => ({ object, locate: () => ({ file: 'a.yaml', line: 1 }) });
const object = (apiVersion: string, kind: string, name: string, rest = {}, namespace = 'shop'): KubernetesObject => ({
  apiVersion,
  kind,
  metadata: { namespace, name },
  ...rest,
});

function cause(id: ProblemId, params: Problem['params'] = {}, rest: Partial<Problem> = {}): Problem {
  const web = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'shop', name: 'web' };
  return {
    id,
    params,
    severity: 'critical',
    object: web,
    summary: '',
    nextStep: '',
    steps: [],
    evidence: [],
    affected: [],
    ...rest,
  };
}

type Objects = Partial<Record<'accepted' | 'rejected' | 'unchecked', KubernetesObject[]>>;

function verdict(
  judged: Problem,
  { accepted = [], rejected = [], unchecked = [] }: Objects = {},
  target: TargetCluster = {},
) {
  const withRef = (one: KubernetesObject) => ({ manifest: manifest(one), ref: refOf(one) });
  const applied = {
    accepted: accepted.map(withRef),
    rejections: rejected.map((one) => ({ ...withRef(one), field: [], message: 'invalid' })),
    unchecked: unchecked.map(manifest),
    withheld: [],
  };
  return judge(applied, target)(judged);
}

const missingSecret = cause('secret-missing', { name: 'db' });
const noPods = cause('selector-matches-nothing', { selector: 'app=db' });

it('ignores what only the simulated cluster causes', () => {
  expect(verdict(cause('image-not-found'))).toBe('noise');
});

it('reports a missing object, unless the user says that the cluster has it', () => {
  expect(verdict(missingSecret, {}, { existing: ['configmap/db'] })).toBe('finding');
  expect(verdict(missingSecret, {}, { existing: ['secret/db'] })).toBe('noise');
});

it('ignores the consequences of a rejected manifest', () => {
  const labelled = object('apps/v1', 'Deployment', 'x', {
    spec: { template: { metadata: { labels: { app: 'db' } } } },
  });
  expect(verdict(missingSecret, { rejected: [object('v1', 'Secret', 'db')] })).toBe('noise');
  expect([verdict(noPods), verdict(noPods, { rejected: [labelled] })]).toEqual(['finding', 'noise']);
});

it.each<[ProblemId, string, TargetCluster, string]>([
  ['storage-class-missing', 'gp3', {}, 'assumption'],
  ['storage-class-missing', 'replicated', {}, 'assumption'],
  ['storage-class-missing', 'fast', {}, 'finding'],
  ['storage-class-missing', 'fast', { storageClass: ['fast'] }, 'noise'],
  ['storage-class-missing', 'gp3', { storageClass: ['fast'] }, 'finding'],
  ['ingress-class-missing', 'traefik', {}, 'assumption'],
  ['ingress-class-missing', 'traefik', { ingressClass: ['nginx'] }, 'finding'],
])('judges %s for the class %s in the cluster %j as %s', (id, name, target, expected) => {
  expect(verdict(cause(id, { name }), {}, target)).toBe(expected);
});

it('assumes that the cluster has the labels of nodes, unless a known name comes close', () => {
  expect(verdict(cause('node-selector-unmatched'))).toBe('assumption');
  expect(verdict(cause('node-selector-unmatched', {}, { suggestion: 'kubernetes.io/os' }))).toBe('finding');
});

it('reports a claim without a matching volume only if the manifests have volumes', () => {
  const unbound = cause('no-matching-volume');
  expect(verdict(unbound)).toBe('assumption');
  expect(verdict(unbound, { accepted: [object('v1', 'PersistentVolume', 'data')] })).toBe('finding');
});

describe('a Secret that something may create later', () => {
  const certificate = (secretName: string) =>
    object('cert-manager.io/v1', 'Certificate', 'db', { spec: { secretName } });
  const job = object('batch/v1', 'Job', 'hook', {
    spec: { template: { spec: { containers: [{ args: ['--secret=db'] }] } } },
  });
  const role = (verb: string, namespace?: string) =>
    object(
      'rbac.authorization.k8s.io/v1',
      'Role',
      'own',
      { rules: [{ verbs: [verb], resources: ['secrets'] }] },
      namespace,
    );

  it.each<[string, Objects]>([
    ['a Certificate names it', { unchecked: [certificate('db')] }],
    ['a Job gets its name', { accepted: [job] }],
    ['a role may create Secrets', { accepted: [role('create')] }],
  ])('is an assumption if %s', (_, objects) => {
    expect(verdict(missingSecret, objects)).toBe('assumption');
  });

  it.each<[string, Objects]>([
    ['the Certificate names another Secret', { unchecked: [certificate('tls')] }],
    ['only a ServiceMonitor has its name', { unchecked: [object('monitoring.coreos.com/v1', 'ServiceMonitor', 'db')] }],
    ['the role may only read', { accepted: [role('get')] }],
    ['the role is in another namespace', { accepted: [role('create', 'other')] }],
  ])('is a finding if %s', (_, objects) => {
    expect(verdict(missingSecret, objects)).toBe('finding');
  });
});

it('assumes that an operator creates the pods of its custom resource', () => {
  expect(verdict(noPods, { unchecked: [object('postgresql.cnpg.io/v1', 'Cluster', 'db')] })).toBe('assumption');
});

it.each([
  [missingSecret, 'critical'],
  [cause('host-unknown'), 'warning'],
  [cause('service-port-missing', {}, { field: ['spec', 'rules'] }), 'critical'],
  [cause('service-port-missing', {}, { field: ['spec', 'containers', 0, 'env'] }), 'warning'],
])('keeps a cause critical only if no program could avoid it (%#)', (judged, severity) => {
  expect(withProvenSeverity(judged).severity).toBe(severity);
});
