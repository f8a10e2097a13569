import { refOf } from '#diagnosis';
import { findLeniencies, type Leniency } from './leniencies';
import { parseManifests } from './manifests';

function find(text: string): Leniency[] {
  const { manifests, unparsed } = parseManifests('app.yaml', text);
  expect(unparsed).toEqual([]);
  return findLeniencies(manifests.map((manifest) => ({ manifest, ref: refOf(manifest.object) })));
}

const idsIn = (manifest: object): string[] => find(JSON.stringify(manifest)).map(({ id }) => id);
const object = (apiVersion: string, kind: string, spec: object, annotations?: object) => ({
  apiVersion,
  kind,
  metadata: { name: 'web', labels: { app: 'web', tier: 'front' }, annotations },
  spec,
});
const pod = (spec: object, annotations?: object) => object('v1', 'Pod', spec, annotations);
const dropping = (name: string) => pod({ containers: [{ securityContext: { capabilities: { drop: [name] } } }] });
const running = (image: string) => pod({ initContainers: [{ image }] });
const resizing = (restartPolicy?: string) =>
  pod({ initContainers: [{ restartPolicy, resizePolicy: [{ restartPolicy: 'RestartContainer' }] }] });
const term = (key: string) => ({
  labelSelector: { matchLabels: { app: 'web', zone: 'a' }, matchExpressions: [{ key: 'tier', operator: 'Exists' }] },
  matchLabelKeys: [key],
});
const spreading = (key: string) => pod({ topologySpreadConstraints: [term(key)] });
const requiring = (key: string) =>
  pod({ affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term(key)] } } });
const preferring = (key: string) =>
  pod({
    affinity: {
      podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ podAffinityTerm: term(key) }] },
    },
  });
const statefulSet = (maxUnavailable: unknown, apiVersion = 'apps/v1') =>
  object(apiVersion, 'StatefulSet', { updateStrategy: { rollingUpdate: { maxUnavailable } } });
const ingress = (ingressClassName?: string) =>
  object('networking.k8s.io/v1', 'Ingress', { ingressClassName }, { 'kubernetes.io/ingress.class': 'nginx' });
const aliased = (kind: string) => object('v1', kind, {}, { 'nestor.dev/dns-aliases': 'my_web' });
const account = (value: string) =>
  object('v1', 'ServiceAccount', {}, { 'kubernetes.io/enforce-mountable-secrets': value });

it.each<[string, object[], object[]]>([
  ['capability-prefix', [dropping('CAP_NET_RAW')], [dropping('NET_RAW'), pod({ containers: null })]],
  ['built-in-image', [running('nestor.local/node')], [running('example.org/nestor.local/node')]],
  ['pod-annotation', [pod({}, { 'nestor.dev/user': 'www' })], [pod({}, { 'nestor.dev/fake-cpu': '1' })]],
  ['init-container-resize', [resizing()], [resizing('Always'), running('web')]],
  [
    'repeated-label-key',
    [spreading('app'), requiring('tier'), preferring('app')],
    [spreading('pod-template-hash'), requiring('zone')],
  ],
  [
    'stateful-set-max-unavailable',
    [statefulSet(2), statefulSet('50%')],
    [statefulSet(1), statefulSet(null), statefulSet(2, 'apps.example.org/v1')],
  ],
  ['two-ingress-classes', [ingress('nestor')], [ingress('nginx'), ingress()]],
  ['dns-aliases', [aliased('Service')], [aliased('ConfigMap')]],
  ['mountable-secrets', [account('true')], [account('false')]],
])('notes %s, but not similar manifests that work everywhere', (id, lenient, portable) => {
  expect(lenient.map(idsIn)).toEqual(lenient.map(() => [id]));
  expect(portable.flatMap(idsIn)).toEqual([]);
});

it('points to the line in the pod template of a CronJob', () => {
  const text = `apiVersion: batch/v1
kind: CronJob
metadata: { name: report }
spec:
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - image: report
            - image: nestor.local/node
`;
  expect(find(text)).toMatchObject([{ file: 'app.yaml', line: 11, object: { kind: 'CronJob', name: 'report' } }]);
});
