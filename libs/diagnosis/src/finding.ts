import {
  type Evidence,
  type Field,
  type ObjectName,
  type ObjectRef,
  type Problem,
  type ProblemId,
  type Severity,
} from './problem';
import { ClusterView } from './cluster-view';
import { quote } from './evidence';
import { type Snapshot } from './snapshot';
import { type Params } from './texts/definitions';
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
export interface RuleResult extends Details {
  readonly id: ProblemId;
  readonly params: Problem['params'];
}

export interface Finding extends RuleResult {
  readonly object: ObjectRef;
}

export function problem<Id extends ProblemId>(id: Id, params: Params<Id>, details: Details = {}): RuleResult {
  return { id, params, ...details };
}

export function finding<Id extends ProblemId>(
  id: Id,
  object: ObjectRef,
  params: Params<Id>,
  details: Details = {},
): Finding {
  return { id, object, params, ...details };
}

export { quote };

export function fromCondition(
  condition: { readonly reason?: string; readonly message?: string; readonly lastTransitionTime?: string } | undefined,
): Details {
  return { evidence: quote('status', condition?.message ?? condition?.reason), since: condition?.lastTransitionTime };
}
