import {
  type Cause,
  type CauseId,
  type Evidence,
  type Field,
  type ObjectName,
  type ObjectRef,
  type Severity,
} from './cause';
import { ClusterView } from './cluster-view';
import { type Snapshot } from './snapshot';
import { type englishCauses } from './texts/english';
import { Workloads } from './workloads';

/** What the rules read. */
export interface Context {
  readonly view: ClusterView;
  readonly workloads: Workloads;
}

export function contextOf(snapshot: Snapshot): Context {
  const view = new ClusterView(snapshot);
  return { view, workloads: new Workloads(view) };
}

type Placeholders<Text> = Text extends `${string}{${infer Name}}${infer Rest}` ? Name | Placeholders<Rest> : never;

/** The parameters that the texts of a cause need. */
export type Params<Id extends CauseId> = Record<
  Placeholders<(typeof englishCauses)[Id]['summary' | 'nextStep']>,
  string | number
>;

interface Details {
  /** Default: critical. */
  readonly severity?: Severity;
  readonly field?: Field;
  readonly suggestion?: string;
  readonly evidence?: readonly Evidence[];
  readonly since?: string;
  /** What suffers directly. The Services and routes in front of these objects are added later. */
  readonly affected?: readonly ObjectRef[];
  /** If another cause concerns this object, the problem is only its consequence, and is merged into it. */
  readonly symptomOf?: ObjectName;
  /** Whether the problem is dropped if no cause concerns `symptomOf`. */
  readonly isOnlySymptom?: boolean;
}

/** What a rule has found, before it is known in which object. */
export interface Problem extends Details {
  readonly id: CauseId;
  readonly params: Cause['params'];
}

export interface Finding extends Problem {
  readonly object: ObjectRef;
}

export function problem<Id extends CauseId>(id: Id, params: Params<Id>, details: Details = {}): Problem {
  return { id, params, ...details };
}

export function finding<Id extends CauseId>(
  id: Id,
  object: ObjectRef,
  params: Params<Id>,
  details: Details = {},
): Finding {
  return { id, object, params, ...details };
}

const longestQuote = 600;

/** Evidence from the texts that are not empty. */
export function quote(source: Evidence['source'], ...texts: readonly (string | undefined)[]): Evidence[] {
  return texts.flatMap((text) => {
    if (!text?.trim()) return [];
    return { source, text: text.length > longestQuote ? `${text.slice(0, longestQuote)}…` : text.trimEnd() };
  });
}

export function fromCondition(
  condition: { readonly reason?: string; readonly message?: string; readonly lastTransitionTime?: string } | undefined,
): Details {
  return { evidence: quote('status', condition?.message ?? condition?.reason), since: condition?.lastTransitionTime };
}
