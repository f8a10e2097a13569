import { type Ingress, type PodAffinityTerm } from '#api';
import { type Field, type ObjectRef } from '#diagnosis';
import { isObject, type KubernetesObject } from '#machinery';
import { dnsAliasesAnnotation } from '#network';
import { addressKeyAnnotation, restartAnnotation, userAnnotation } from '#pods';
import { type Location } from './manifests';
import { type Applied } from './simulation';

/** A field that works on Nestor, but that upstream Kubernetes refuses, ignores or treats more strictly. */
export interface Leniency extends Location {
  readonly id: string;
  readonly object: ObjectRef;
  readonly summary: string;
}

interface Rule {
  readonly id: string;
  /** `Pod` includes the pod templates of workloads. */
  readonly kind: string;
  /** The step `*` stands for each key or index. */
  readonly fields: readonly Field[];
  /** Default: whenever the field is set. `owner` is the object or the pod template. */
  readonly applies?: (value: unknown, owner: KubernetesObject) => boolean;
  readonly summary: string;
}

const annotation = (key: string): Field => ['metadata', 'annotations', key];
const inContainers = (...field: Field): Field[] =>
  ['initContainers', 'containers'].map((list) => ['spec', list, '*', ...field]);

const rules: readonly Rule[] = [
  {
    id: 'capability-prefix',
    kind: 'Pod',
    fields: inContainers('securityContext', 'capabilities', '*', '*'),
    applies: (name) => /^CAP_/i.test(String(name)),
    summary: 'containerd neither adds nor drops a capability with the prefix CAP_. Remove the prefix.',
  },
  {
    id: 'built-in-image',
    kind: 'Pod',
    fields: inContainers('image'),
    applies: (image) => String(image).startsWith('nestor.local/'),
    summary: 'No registry has the images of nestor.local. Use an image from a registry.',
  },
  ...[userAnnotation, restartAnnotation, addressKeyAnnotation].map((key) => ({
    id: 'pod-annotation',
    kind: 'Pod',
    fields: [annotation(key)],
    summary: `A kubelet ignores the annotation ${key}.`,
  })),
  {
    id: 'init-container-resize',
    kind: 'Pod',
    fields: [['spec', 'initContainers', '*']],
    applies: (container) =>
      !has(container, ['restartPolicy'], 'Always') &&
      has(container, ['resizePolicy', '*', 'restartPolicy'], 'RestartContainer'),
    summary: 'Kubernetes refuses the resize policy RestartContainer for an init container that is not a sidecar.',
  },
  {
    id: 'repeated-label-key',
    kind: 'Pod',
    fields: [
      ['spec', 'topologySpreadConstraints', '*'],
      ['spec', 'affinity', '*', 'requiredDuringSchedulingIgnoredDuringExecution', '*'],
      ['spec', 'affinity', '*', 'preferredDuringSchedulingIgnoredDuringExecution', '*', 'podAffinityTerm'],
    ],
    applies: (term, pod) => repeatsLabelKey(term as PodAffinityTerm, pod),
    summary: 'Kubernetes refuses a pod with the same key in matchLabelKeys and labelSelector. Remove one of the two.',
  },
  {
    id: 'stateful-set-max-unavailable',
    kind: 'StatefulSet',
    fields: [['spec', 'updateStrategy', 'rollingUpdate', 'maxUnavailable']],
    applies: (count) => count !== 1,
    summary: 'Kubernetes ignores maxUnavailable unless the feature gate MaxUnavailableStatefulSet is on.',
  },
  {
    id: 'two-ingress-classes',
    kind: 'Ingress',
    fields: [annotation('kubernetes.io/ingress.class')],
    applies: (name, ingress) => ((ingress as Ingress).spec?.ingressClassName ?? name) !== name,
    summary: 'Kubernetes refuses a new Ingress whose kubernetes.io/ingress.class differs from its ingressClassName.',
  },
  {
    id: 'dns-aliases',
    kind: 'Service',
    fields: [annotation(dnsAliasesAnnotation)],
    summary: `Other DNS servers ignore ${dnsAliasesAnnotation}. Use the name of the Service.`,
  },
  {
    id: 'mountable-secrets',
    kind: 'ServiceAccount',
    fields: [annotation('kubernetes.io/enforce-mountable-secrets')],
    applies: (value) => /^(1|t|true)$/i.test(String(value)),
    summary: 'Kubernetes refuses pods that use a Secret which this ServiceAccount does not list. Nestor admits them.',
  },
];

/** Finds the fields of accepted manifests that rely on Nestor. */
export function findLeniencies(accepted: Applied['accepted']): Leniency[] {
  const found: Leniency[] = [];
  for (const { manifest, ref } of accepted) {
    for (const { id, kind, fields, applies = () => true, summary } of rules) {
      const base = locateKind(kind, ref);
      const [owner] = base === undefined ? [] : select(manifest.object, base);
      if (owner === undefined) continue;
      for (const { value, field } of fields.flatMap((pattern) => select(owner.value, pattern, base))) {
        if (applies(value, owner.value as KubernetesObject))
          found.push({ id, object: ref, summary, ...manifest.locate(field) });
      }
    }
  }
  return found;
}

/** Where an object may have the fields of a kind. A custom resource has none, even if its kind has the same name. */
function locateKind(wanted: string, { apiVersion, kind }: ObjectRef): Field | undefined {
  if (!['v1', 'apps/v1', 'batch/v1', 'networking.k8s.io/v1'].includes(apiVersion)) return undefined;
  if (kind === wanted) return [];
  if (wanted !== 'Pod') return undefined;
  return kind === 'CronJob' ? ['spec', 'jobTemplate', 'spec', 'template'] : ['spec', 'template'];
}

/** Upstream adds the pod's own labels with these keys to the selector, and then refuses a key that occurs twice. */
function repeatsLabelKey({ matchLabelKeys, labelSelector }: PodAffinityTerm, { metadata }: KubernetesObject): boolean {
  const isSelected = (key: string): boolean =>
    labelSelector?.matchLabels?.[key] !== undefined || has(labelSelector, ['matchExpressions', '*', 'key'], key);
  return (matchLabelKeys ?? []).some((key) => metadata?.labels?.[key] !== undefined && isSelected(key));
}

function has(root: unknown, pattern: Field, wanted: string): boolean {
  return select(root, pattern).some(({ value }) => value === wanted);
}

/** The values that match a pattern, with their fields. As in the API, `null` counts as unset. */
function select(value: unknown, [step, ...rest]: Field, field: Field = []): { value: unknown; field: Field }[] {
  if (step === undefined) return value === null ? [] : [{ value, field }];
  const children = Array.isArray(value) ? [...value.entries()] : Object.entries(isObject(value) ? value : {});
  return children.flatMap(([key, child]) => (step === '*' || step === key ? select(child, rest, [...field, key]) : []));
}
