import { type Field } from '../problem';
import { type ClusterView } from '../cluster-view';
import { problem, quote, type RuleResult } from '../finding';
import { hintsFor, likelyName, nearName } from '../near-names';
import { type Container, containersOf, type Spec, type Workload } from '../workloads';

/** What the texts say about each kind that a pod may refer to. */
const missingCauses = {
  ConfigMap: 'configmap-missing',
  Secret: 'secret-missing',
  ServiceAccount: 'service-account-missing',
  PersistentVolumeClaim: 'claim-missing',
  PriorityClass: 'priority-class-missing',
  RuntimeClass: 'runtime-class-missing',
  Node: 'node-missing',
} as const;
type ReferredKind = keyof typeof missingCauses;

export const clusterScoped: ReadonlySet<ReferredKind> = new Set(['PriorityClass', 'RuntimeClass', 'Node']);

/** Controllers create these a moment after their namespace. */
export const automatic = new Set(['ServiceAccount/default', 'ConfigMap/kube-root-ca.crt']);

interface Reference {
  readonly kind: ReferredKind;
  readonly name?: string;
  readonly key?: string;
  readonly optional?: boolean;
  /** In the pod spec. */
  readonly field: Field;
  readonly keyField?: Field;
}

function* environmentReferences({ env = [], envFrom = [] }: Container, base: Field): Iterable<Reference> {
  for (const [index, { configMapRef, secretRef }] of envFrom.entries()) {
    const field = [...base, 'envFrom', index];
    if (configMapRef) yield { kind: 'ConfigMap', ...configMapRef, field: [...field, 'configMapRef', 'name'] };
    if (secretRef) yield { kind: 'Secret', ...secretRef, field: [...field, 'secretRef', 'name'] };
  }
  for (const [index, { valueFrom }] of env.entries()) {
    for (const [kind, source] of [
      ['ConfigMap', 'configMapKeyRef'],
      ['Secret', 'secretKeyRef'],
    ] as const) {
      const field = [...base, 'env', index, 'valueFrom', source];
      if (valueFrom?.[source])
        yield { kind, ...valueFrom[source], field: [...field, 'name'], keyField: [...field, 'key'] };
    }
  }
}

interface FileSource {
  readonly name?: string;
  readonly secretName?: string;
  readonly optional?: boolean;
  readonly items?: readonly { readonly key: string }[];
}

function* fileReferences(
  sources: { readonly configMap?: FileSource; readonly secret?: FileSource },
  base: Field,
): Iterable<Reference> {
  for (const [kind, source] of [
    ['ConfigMap', 'configMap'],
    ['Secret', 'secret'],
  ] as const) {
    const { secretName, name = secretName, optional, items = [] } = sources[source] ?? {};
    const reference = { kind, name, optional, field: [...base, source, secretName ? 'secretName' : 'name'] };
    yield reference;
    for (const [index, { key }] of items.entries())
      yield { ...reference, key, keyField: [...base, source, 'items', index, 'key'] };
  }
}

export function* referencesOf(spec: Spec): Iterable<Reference> {
  const containers = containersOf(spec);
  yield { kind: 'ServiceAccount', name: spec.serviceAccountName, field: ['serviceAccountName'] };
  yield { kind: 'PriorityClass', name: spec.priorityClassName, field: ['priorityClassName'] };
  yield { kind: 'RuntimeClass', name: spec.runtimeClassName, field: ['runtimeClassName'] };
  yield { kind: 'Node', name: spec.nodeName, field: ['nodeName'] };
  for (const { container, field } of containers) yield* environmentReferences(container, field);
  const mounted = new Set(containers.flatMap(({ container }) => container.volumeMounts ?? []).map(({ name }) => name));
  for (const [index, volume] of (spec.volumes ?? []).entries()) {
    const field = ['volumes', index];
    yield {
      kind: 'PersistentVolumeClaim',
      name: volume.persistentVolumeClaim?.claimName,
      field: [...field, 'persistentVolumeClaim', 'claimName'],
    };
    // The kubelet skips a volume that no container mounts.
    if (!mounted.has(volume.name)) continue;
    yield* fileReferences(volume, field);
    for (const [position, source] of (volume.projected?.sources ?? []).entries()) {
      yield* fileReferences(source, [...field, 'projected', 'sources', position]);
    }
  }
}

function keyMissing(kind: string, name: string, key: string, details: Partial<RuleResult>): RuleResult {
  return problem(kind === 'Secret' ? 'secret-key-missing' : 'configmap-key-missing', { name, key }, details);
}

function keysOf(view: ClusterView, kind: ReferredKind, namespace: string, name: string): string[] | undefined {
  const object = view.find(kind, namespace, name) as { data?: object; binaryData?: object } | undefined;
  return object && Object.keys({ ...object.data, ...object.binaryData });
}

function missingReference(view: ClusterView, namespace: string, reference: Reference): RuleResult | undefined {
  const { kind, name, key, field, keyField } = reference;
  if (!name || automatic.has(`${kind}/${name}`)) return undefined;
  const scope = clusterScoped.has(kind) ? '' : namespace;
  if (view.isMissing(kind, scope, name))
    return problem(missingCauses[kind], { name, namespace }, { field, ...hintsFor(view, kind, scope, name) });
  const keys = key === undefined ? undefined : keysOf(view, kind, scope, name);
  if (key === undefined || keys === undefined || keys.includes(key)) return undefined;
  const evidence = quote('spec', `${kind} ${name}: ${keys.join(', ')}`);
  return keyMissing(kind, name, key, { field: keyField, suggestion: likelyName(key, keys), evidence });
}

/** The objects and keys that the pod template needs, and that are known not to exist. */
export function* missingReferences(view: ClusterView, { spec, specField, namespace }: Workload): Iterable<RuleResult> {
  for (const reference of referencesOf(spec)) {
    const found = reference.optional ? undefined : missingReference(view, namespace, reference);
    if (found !== undefined) yield { ...found, field: [...specField, ...(found.field ?? [])] };
  }
}

/** An optional reference lets the container start without its setting. The field is relative to the pod spec. */
export function misspelledOptionalReference(view: ClusterView, { spec, namespace }: Workload): RuleResult | undefined {
  return [...referencesOf(spec)]
    .flatMap((reference) => (reference.optional && missingReference(view, namespace, reference)) || [])
    .find(({ params, suggestion }) => suggestion && nearName(String(params['key'] ?? params['name']), [suggestion]));
}

const notFoundMessages: readonly (readonly [ReferredKind, RegExp])[] = [
  ['ConfigMap', /configmaps? "([^"]+)" not found/],
  ['Secret', /secrets? "([^"]+)" not found/],
  ['ServiceAccount', /serviceaccounts? "([^"]+)" not found/],
  ['PersistentVolumeClaim', /persistentvolumeclaims? "([^"]+)" not found/],
  ['PriorityClass', /no PriorityClass with name (\S+) was found/],
  ['RuntimeClass', /RuntimeClass "([^"]+)" not found/],
];

/**
 * The missing reference that a message of Kubernetes names. This also works for a user who cannot read that kind.
 * @returns 'resolved' if the object has been created since
 */
export function referenceInMessage(
  view: ClusterView,
  { namespace, spec }: Workload,
  message: string,
): RuleResult | 'resolved' | undefined {
  const details = { evidence: quote('event', message) };
  for (const [kind, pattern] of notFoundMessages) {
    const name = pattern.exec(message)?.[1];
    if (name === undefined) continue;
    const exists = automatic.has(`${kind}/${name}`) || view.find(kind, clusterScoped.has(kind) ? '' : namespace, name);
    return exists ? 'resolved' : problem(missingCauses[kind], { name, namespace }, details);
  }
  const key = /couldn't find key (\S+) in|non-existent \w+ key: (\S+)/.exec(message)?.slice(1).find(Boolean);
  if (key === undefined) return undefined;
  const kind = /in Secret |secret key/.test(message) ? 'Secret' : 'ConfigMap';
  const name =
    /in \w+ [^\s/]+\/(\S+)/.exec(message)?.[1] ??
    [...referencesOf(spec)].find((each) => each.kind === kind && each.key === key)?.name;
  if (name === undefined) return undefined;
  return keysOf(view, kind, namespace, name)?.includes(key) ? 'resolved' : keyMissing(kind, name, key, details);
}
