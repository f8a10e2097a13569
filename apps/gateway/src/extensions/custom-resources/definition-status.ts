import { type CustomResourceDefinition, type CustomResourceDefinitionCondition } from '#api';
import { type DeepReadonly, goQuote, isConditionTrue, jsonEquals, withCondition } from '#machinery';

type Definition = DeepReadonly<CustomResourceDefinition>;
type Condition = DeepReadonly<CustomResourceDefinitionCondition>;
type Verdict = Pick<Condition, 'type' | 'status' | 'reason' | 'message'>;

const APPROVAL = 'api-approved.kubernetes.io';

/**
 * The status of a definition after its names have been compared with those that other definitions of its group use, as upstream's
 * naming, approval and establishing controllers compute it together.
 * @param now the time for conditions that change
 */
export function acceptNames(definition: Definition, others: readonly Definition[], now: number): Definition {
  const { spec, status } = definition;
  const accepted = status?.acceptedNames ?? { plural: '', kind: '' };
  const taken = others
    .filter((other) => other.spec.group === spec.group && other.metadata?.name !== definition.metadata?.name)
    .map((other) => other.status?.acceptedNames);
  const resources = new Set(taken.flatMap((names) => [names?.plural, names?.singular, ...(names?.shortNames ?? [])]));
  const kinds = new Set(taken.flatMap((names) => [names?.kind, names?.listKind]));
  const { plural, singular, shortNames = [], kind, listKind, categories } = spec.names;
  let conflict: Pick<Condition, 'reason' | 'message'> | undefined;
  const isFree = (name = '', own = '', used: ReadonlySet<string | undefined>, reason: string): boolean => {
    if (name === own || !used.has(name)) return true;
    conflict = { reason, message: `${goQuote(name)} is already in use` };
    return false;
  };
  const names = {
    plural: isFree(plural, accepted.plural, resources, 'PluralConflict') ? plural : accepted.plural,
    singular: isFree(singular, accepted.singular, resources, 'SingularConflict') ? singular : accepted.singular,
    shortNames: shortNames.every((name) => isFree(name, '', resources, 'ShortNamesConflict'))
      ? spec.names.shortNames
      : accepted.shortNames,
    kind: isFree(kind, accepted.kind, kinds, 'KindConflict') ? kind : accepted.kind,
    listKind: isFree(listKind, accepted.listKind, kinds, 'ListKindConflict') ? listKind : accepted.listKind,
    categories,
  };
  const wasEstablished = isConditionTrue(status, 'Established');
  const verdicts: Verdict[] = [
    ...approvalOf(definition),
    {
      type: 'NamesAccepted',
      status: conflict === undefined ? 'True' : 'False',
      ...(conflict ?? { reason: 'NoConflicts', message: 'no conflicts found' }),
    },
    wasEstablished || conflict === undefined
      ? {
          type: 'Established',
          status: 'True',
          reason: 'InitialNamesAccepted',
          message: 'the initial names have been accepted',
        }
      : { type: 'Established', status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' },
  ];
  const acceptedNames = Object.fromEntries(Object.entries(names).filter(([, value]) => value !== undefined));
  return withStatus(definition, {
    acceptedNames: acceptedNames as unknown as NonNullable<Definition['status']>['acceptedNames'],
    conditions: verdicts.reduce(
      (conditions, verdict) => withCondition({ conditions }, verdict, now),
      status?.conditions ?? [],
    ),
  });
}

/** The definition with a condition. */
export function withVerdict(definition: Definition, verdict: Verdict, now: number): Definition {
  return withStatus(definition, { conditions: withCondition(definition.status, verdict, now) });
}

function withStatus(definition: Definition, status: Partial<NonNullable<Definition['status']>>): Definition {
  const { acceptedNames = { plural: '', kind: '' }, storedVersions = [], conditions = [] } = definition.status ?? {};
  const next = { ...definition.status, acceptedNames, storedVersions, conditions, ...status };
  return jsonEquals(next, definition.status) ? definition : { ...definition, status: next };
}

/** Groups of the Kubernetes project name the review of their API in an annotation, which validation requires. */
function approvalOf({ metadata, spec }: Definition): readonly Verdict[] {
  if (!/(^|[.])(k8s|kubernetes)[.]io$/.test(spec.group)) return [];
  const type = 'KubernetesAPIApprovalPolicyConformant';
  const value = metadata?.annotations?.[APPROVAL] ?? '';
  if (value.startsWith('unapproved')) {
    return [{ type, status: 'False', reason: 'UnapprovedAnnotation', message: `not approved: ${goQuote(value)}` }];
  }
  return [{ type, status: 'True', reason: 'ApprovedAnnotation', message: `approved in ${value}` }];
}

/** Whether no other definition uses the names of this one. */
export function hasItsNames({ status }: Definition): boolean {
  return isConditionTrue(status, 'NamesAccepted');
}

/** Whether a definition is being deleted. Its custom resources go first, and no new ones can be created. */
export function isTerminating({ status }: Definition): boolean {
  return isConditionTrue(status, 'Terminating');
}
