import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type Permission, type StepId } from './texts/steps';
import { type problemDefinitions } from './texts/definitions';

/** The kind of a problem. Scripts may rely on these names. */
export type ProblemId = keyof typeof problemDefinitions;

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
  readonly source: 'event' | 'log' | 'status' | 'spec' | 'request' | 'listens' | 'change' | 'error';
  readonly text: string;
}

/** A command that a problem advises. It has no flags that select a cluster, because those depend on the reader. */
export interface Step {
  readonly id: StepId;
  /** In English. `translate` gives other languages. */
  readonly purpose: string;
  /** The program and its arguments. The user replaces text in `<>`. */
  readonly command: readonly string[];
  /** As in `StepDefinition`. `machine`: as root on the machine that the field `machine` names. */
  readonly runsOn: 'api' | 'server' | 'compose' | 'machine';
  readonly machine?: string;
  /** Absent: the step is for administrators. */
  readonly needs?: Permission;
  readonly deletesData?: true;
}

/**
 * Something that is wrong or unknown, wherever it was found. Servers, gateways, commands and dashboards of different versions exchange
 * problems, so fields may only be added, and a reader must cope with an `id` that its catalogue lacks.
 */
export interface Problem {
  readonly id: ProblemId;
  readonly severity: Severity;
  /** The subject, by the name that users gave it. For pods this is their workload, and for a volume its claim. */
  readonly object: ObjectRef;
  readonly field?: Field;
  /** In English. `translate` gives other languages. */
  readonly summary: string;
  /** What to do, in words. It comes before the steps. */
  readonly nextStep: string;
  /** Alternatives, in the order in which to consider them. */
  readonly steps: readonly Step[];
  readonly params: Readonly<Record<string, string | number>>;
  /** An existing name that is close to a misspelled one. The summary includes it. */
  readonly suggestion?: string;
  readonly evidence: readonly Evidence[];
  /** What suffers from the cause, without `object`. Pods come last. */
  readonly affected: readonly ObjectRef[];
  /** Part of normal work, such as a start. `nestor status` shows it, `nestor why` has it as a note, and no alert is sent. */
  readonly isExpected?: true;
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
  if (kind === 'ClaimData') return `data of ${name}`;
  return kind === 'URL' ? name : `${kind.toLowerCase()}/${name}`;
}

/** The causes that are in an object or affect it. For a Namespace, all causes that concern its objects. */
export function causesOf(causes: readonly Problem[], target: ObjectName): Problem[] {
  const key = refKey(target);
  const isTarget = (ref: ObjectRef): boolean =>
    refKey(ref) === key || (target.kind === 'Namespace' && ref.namespace === target.name);
  return causes.filter(({ object, affected }) => isTarget(object) || affected.some(isTarget));
}
