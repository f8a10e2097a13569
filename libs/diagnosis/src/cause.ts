import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type englishCauses } from './texts/english';

/** The kind of a cause. Scripts may rely on these names. */
export type CauseId = keyof typeof englishCauses;

/** `critical`: something does not work now. `warning`: it works in part, or will fail later. */
export type Severity = 'critical' | 'warning';

export interface ObjectRef {
  readonly apiVersion: string;
  readonly kind: string;
  /** Absent for cluster-scoped objects. */
  readonly namespace?: string;
  readonly name: string;
}

/** Keys and list indexes from the root of an object. The last ones may name a field that the object lacks. */
export type Field = readonly (string | number)[];

/** A quotation from the cluster. It is not translated, and may hold any text that a container printed. */
export interface Evidence {
  readonly source: 'event' | 'log' | 'status' | 'spec' | 'request' | 'listens' | 'change';
  readonly text: string;
}

export interface Cause {
  readonly id: CauseId;
  readonly severity: Severity;
  /** Where the mistake is. For pods this is their workload. */
  readonly object: ObjectRef;
  readonly field?: Field;
  /** In English. `textOf` gives other languages. */
  readonly summary: string;
  readonly nextStep: string;
  readonly params: Readonly<Record<string, string | number>>;
  /** An existing name that is close to a misspelled one. The summary includes it. */
  readonly suggestion?: string;
  readonly evidence: readonly Evidence[];
  /** What suffers from the cause, without `object`. Pods come last. */
  readonly affected: readonly ObjectRef[];
  /** When it began or last happened, in RFC 3339. */
  readonly since?: string;
}

export function refOf({ apiVersion = '', kind = '', metadata }: DeepReadonly<KubernetesObject>): ObjectRef {
  const { namespace, name = '' } = metadata ?? {};
  return namespace ? { apiVersion, kind, namespace, name } : { apiVersion, kind, name };
}

export type ObjectName = Omit<ObjectRef, 'apiVersion'>;

export function refKey({ kind, namespace = '', name }: ObjectName): string {
  return `${kind}/${namespace}/${name}`;
}

/** `deployment/web`, as kubectl takes it. */
export function formatRef({ kind, name }: ObjectName): string {
  return kind === 'URL' ? name : `${kind.toLowerCase()}/${name}`;
}

/** The causes that are in an object or affect it. For a Namespace, all causes that concern its objects. */
export function causesOf(causes: readonly Cause[], target: ObjectName): Cause[] {
  const key = refKey(target);
  const isTarget = (ref: ObjectRef): boolean =>
    refKey(ref) === key || (target.kind === 'Namespace' && ref.namespace === target.name);
  return causes.filter(({ object, affected }) => isTarget(object) || affected.some(isTarget));
}
