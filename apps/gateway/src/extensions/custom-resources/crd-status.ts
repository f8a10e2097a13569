import { type CustomResourceDefinition, type CustomResourceDefinitionCondition } from '#api';
import { type DeepReadonly, goQuote, isConditionTrue, jsonEquals, withCondition } from '#machinery';

export type Crd = DeepReadonly<CustomResourceDefinition>;
type Condition = DeepReadonly<CustomResourceDefinitionCondition>;
type Verdict = Pick<Condition, 'type' | 'status' | 'reason' | 'message'>;

const APPROVAL = 'api-approved.kubernetes.io';

/**
 * The status of a CRD after its names have been compared with the names that other CRDs of its group use, as upstream's
 * naming, approval and establishing controllers compute it together.
 * @param now the time for conditions that change
 */
export function acceptNames(crd: Crd, others: readonly Crd[], now: number): Crd {
  const { spec, status } = crd;
  const accepted = status?.acceptedNames ?? { plural: '', kind: '' };
  const taken = others
    .filter((other) => other.spec.group === spec.group && other.metadata?.name !== crd.metadata?.name)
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
    ...approvalOf(crd),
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
  return withStatus(crd, {
    acceptedNames: acceptedNames as unknown as NonNullable<Crd['status']>['acceptedNames'],
    conditions: verdicts.reduce(
      (conditions, verdict) => withCondition({ conditions }, verdict, now),
      status?.conditions ?? [],
    ),
  });
}

/** The CRD with a condition. */
export function withVerdict(crd: Crd, verdict: Verdict, now: number): Crd {
  return withStatus(crd, { conditions: withCondition(crd.status, verdict, now) });
}

function withStatus(crd: Crd, status: Partial<NonNullable<Crd['status']>>): Crd {
  const { acceptedNames = { plural: '', kind: '' }, storedVersions = [], conditions = [] } = crd.status ?? {};
  const next = { ...crd.status, acceptedNames, storedVersions, conditions, ...status };
  return jsonEquals(next, crd.status) ? crd : { ...crd, status: next };
}

/** Groups of the Kubernetes project name the review of their API in an annotation, which validation requires. */
function approvalOf({ metadata, spec }: Crd): readonly Verdict[] {
  if (!/(^|[.])(k8s|kubernetes)[.]io$/.test(spec.group)) return [];
  const type = 'KubernetesAPIApprovalPolicyConformant';
  const value = metadata?.annotations?.[APPROVAL] ?? '';
  if (value.startsWith('unapproved')) {
    return [{ type, status: 'False', reason: 'UnapprovedAnnotation', message: `not approved: ${goQuote(value)}` }];
  }
  return [{ type, status: 'True', reason: 'ApprovedAnnotation', message: `approved in ${value}` }];
}

/** Whether no other CRD uses the names of this one. */
export function hasItsNames({ status }: Crd): boolean {
  return isConditionTrue(status, 'NamesAccepted');
}

/** Whether a CRD is being deleted. Its custom resources go first, and no new ones can be created. */
export function isTerminating({ status }: Crd): boolean {
  return isConditionTrue(status, 'Terminating');
}
