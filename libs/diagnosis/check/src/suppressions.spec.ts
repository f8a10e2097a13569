import { type ObjectRef, type ProblemId } from '#diagnosis';
import { type LocatedCause } from './check-manifests';
import { parseManifests } from './manifests';
import { readSuppressions, suppress } from './suppressions';

const ref = (kind: string, name: string, namespace = 'shop'): ObjectRef => ({
  apiVersion: 'v1',
  kind,
  namespace,
  name,
});
const cause = (id: ProblemId, object: ObjectRef, affected: ObjectRef[] = []): LocatedCause => ({
  ...{ id, object, affected, file: 'a.yaml', line: 1 },
  ...{ severity: 'critical', summary: '', nextStep: '', steps: [], params: {}, evidence: [] },
});

function run(causes: LocatedCause[], flags: string[], yaml = '') {
  const suppressions = readSuppressions(flags, parseManifests('a.yaml', yaml).manifests, 'shop');
  const { report, unused } = suppress({ causes, assumptions: [], unchecked: [], leniencies: [] }, suppressions);
  return { ...report, unused };
}

const web = cause('secret-missing', ref('Deployment', 'web'));
const api = cause('secret-missing', ref('Deployment', 'api'));
const other = cause('configmap-missing', ref('Deployment', 'web'));

it('suppresses a cause in all objects, with its reason', () => {
  expect(run([web, api, other], ['secret-missing=a=b creates it'])).toMatchObject({
    causes: [other],
    suppressed: [web, api].map((one) => ({ ...one, reason: 'a=b creates it' })),
    unused: [],
  });
});

it('suppresses a cause in one object', () => {
  expect(run([web, api], ['secret-missing:deployment/web=later']).causes).toEqual([api]);
});

it.each([
  'metadata: { name: web, annotations: { suppress.nestor.dev/secret-missing: later } }',
  'metadata: { name: web }\nspec: { template: { metadata: { annotations: { suppress.nestor.dev/secret-missing: later } } } }',
])('applies an annotation only to its own object: %s', (fields) => {
  const elsewhere = cause('secret-missing', ref('Deployment', 'web', 'staging'));
  expect(run([web, api, elsewhere], [], `apiVersion: apps/v1\nkind: Deployment\n${fields}`).causes).toEqual([
    api,
    elsewhere,
  ]);
});

it('covers the claims of a StatefulSet, but no other object that affects it', () => {
  const [claim, service] = ['PersistentVolumeClaim', 'Service'].map((kind) =>
    cause('storage-class-missing', ref(kind, 'data'), [ref('StatefulSet', 'db')]),
  );
  expect(run([claim!, service!], ['storage-class-missing:statefulset/db=later']).causes).toEqual([service]);
});

it('returns the suppressions that cover nothing', () => {
  expect(run([web], ['secret-missing=later', 'claim-missing=later']).unused).toMatchObject([{ id: 'claim-missing' }]);
});

it.each([
  ['secret-missing', '--suppress needs CAUSE=REASON'],
  ['secret-missing= ', '--suppress: the suppression of secret-missing needs a reason'],
  ['secret-mising=later', 'there is no cause "secret-mising"; did you mean "secret-missing"?'],
])('rejects the flag "%s"', (flag, message) => {
  expect(() => run([], [flag])).toThrow(message);
});

it('names the line of an annotation without a reason', () => {
  const yaml = 'apiVersion: v1\nkind: Pod\nmetadata:\n  annotations:\n    suppress.nestor.dev/secret-missing: 1';
  expect(() => run([], [], yaml)).toThrow('a.yaml:5: the suppression of secret-missing needs a reason');
});
