import { appendTo, compareText } from '#machinery';
import { backendsOf } from './backends';
import { type ObjectRef, type Problem, type ProblemId, refKey, refOf } from './problem';
import { namespaceOf } from './cluster-view';
import { type Context, type Finding } from './finding';
import { english, textOf } from './texts/catalogue';

const ranks = new Map(Object.keys(english.causes).map((id, rank) => [id, rank]));

/** The position in the catalogue. The lower it is, the more a cause explains. */
export function rankOf({ id }: { readonly id: ProblemId }): number {
  return ranks.get(id) ?? 0;
}

/** A finding, and all objects that it concerns by their keys. */
interface Group {
  finding: Finding;
  readonly concerned: Map<string, ObjectRef>;
  mergedInto?: Group;
}

/** Merges equal findings, merges symptoms into their causes, and sorts what remains. */
export function rootCauses(findings: Iterable<Finding>, context: Context): Problem[] {
  const dependents = dependentsByKey(context);
  const groups = new Map<string, Group>();
  for (const finding of findings) {
    const key = JSON.stringify([finding.id, refKey(finding.object), finding.params]);
    const group = groups.get(key) ?? { finding, concerned: new Map<string, ObjectRef>() };
    group.finding = combined(group.finding, finding);
    groups.set(key, group);
    for (const ref of [finding.object, ...(finding.affected ?? [])]) addWithDependents(group, ref, dependents);
  }
  const sorted = [...groups.values()].sort((a, b) => compareFindings(a.finding, b.finding));
  mergeSymptoms(sorted);
  promoteLikelyCauses(sorted.filter(({ mergedInto, finding }) => !mergedInto && !finding.isOnlySymptom));
  return sorted
    .filter(({ mergedInto, finding }) => mergedInto === undefined && !finding.isOnlySymptom)
    .map(({ finding, concerned }) => toCause({ ...finding, affected: [...concerned.values()] }))
    .sort(compareFindings);
}

/** The template shows where a mistake is, and the pods show its effect. */
function combined(first: Finding, second: Finding): Finding {
  const { evidence = [] } = first;
  const more = (second.evidence ?? []).filter(({ source }) => evidence.every((known) => known.source !== source));
  const severity = first.severity === 'warning' ? second.severity : first.severity;
  return { ...first, severity, since: first.since ?? second.since, evidence: [...evidence, ...more] };
}

/** The Services in front of each workload, and the routes in front of each Service. */
function dependentsByKey({ view, workloads }: Context): Map<string, ObjectRef[]> {
  const dependents = new Map<string, ObjectRef[]>();
  for (const service of view.all('Service')) {
    for (const { ref } of workloads.selectedBy(namespaceOf(service), service.spec?.selector)) {
      appendTo(dependents, refKey(ref), refOf(service));
    }
  }
  for (const route of [...view.all('Ingress'), ...view.all('HTTPRoute')]) {
    for (const { namespace, service } of backendsOf(route)) {
      appendTo(dependents, refKey({ kind: 'Service', namespace, name: service }), refOf(route));
    }
  }
  return dependents;
}

function addWithDependents(group: Group, ref: ObjectRef, dependents: ReadonlyMap<string, ObjectRef[]>): void {
  const key = refKey(ref);
  if (group.concerned.has(key)) return;
  group.concerned.set(key, ref);
  for (const dependent of dependents.get(key) ?? []) addWithDependents(group, dependent, dependents);
}

function rootOf(group: Group): Group {
  let root = group;
  while (root.mergedInto !== undefined) root = root.mergedInto;
  return root;
}

/** A mere warning about an object explains a failure only if the warning is in the object that the failure points to. */
function explains({ finding: cause, mergedInto }: Group, { symptomOf, severity }: Finding): boolean {
  // A mere symptom passes on its own cause: a lost node explains its pod, and so the webhook that the pod serves.
  if (cause.isOnlySymptom) return mergedInto !== undefined && cause.severity !== 'warning';
  return (
    cause.severity !== 'warning' ||
    severity === 'warning' ||
    (symptomOf !== undefined && refKey(cause.object) === refKey(symptomOf))
  );
}

/** Of two symptoms of each other, one remains. */
function mergeSymptoms(groups: readonly Group[]): void {
  const byObject = new Map<string, Group[]>();
  for (const group of groups) for (const key of group.concerned.keys()) appendTo(byObject, key, group);
  const mereSymptoms = groups.filter(({ finding }) => finding.isOnlySymptom);
  for (const symptom of new Set([...mereSymptoms, ...groups])) {
    const { symptomOf, severity } = symptom.finding;
    if (symptomOf === undefined) continue;
    const explanation = byObject
      .get(refKey(symptomOf))
      ?.find((other) => rootOf(other) !== symptom && explains(other, symptom.finding));
    if (explanation === undefined) continue;
    const root = rootOf(explanation);
    symptom.mergedInto = root;
    for (const [key, ref] of symptom.concerned) root.concerned.set(key, ref);
    if (severity !== 'warning') root.finding = { ...root.finding, severity: 'critical' };
  }
}

/** These say that a container fails, and not why. */
const unexplained: ReadonlySet<ProblemId> = new Set([
  'container-crashes',
  'container-interrupted',
  'init-container-fails',
  'init-container-stuck',
  'readiness-probe-fails',
  'request-fails',
  'connection-fails',
  'file-missing',
]);

/** A suspicious setting of a workload that fails for no known reason is probably that reason, and must be shown first. */
function promoteLikelyCauses(groups: readonly Group[]): void {
  const findings = groups.map(({ finding }) => finding);
  const failing = new Set(findings.filter(({ id }) => unexplained.has(id)).map(({ object }) => refKey(object)));
  for (const group of groups) {
    const { finding } = group;
    const isMistake = rankOf(finding) < rankOf({ id: 'container-crashes' });
    if (isMistake && failing.has(refKey(finding.object))) group.finding = { ...finding, severity: 'critical' };
  }
}

type Sortable = Pick<Finding, 'id' | 'severity' | 'object'>;

function compareFindings(a: Sortable, b: Sortable): number {
  return (
    Number(a.severity === 'warning') - Number(b.severity === 'warning') ||
    rankOf(a) - rankOf(b) ||
    compareText(refKey(a.object), refKey(b.object))
  );
}

export function toCause(finding: Finding): Problem {
  const { id, severity = 'critical', object, field, params, suggestion, evidence = [], since } = finding;
  const affected = (finding.affected ?? [])
    .filter((ref) => refKey(ref) !== refKey(object))
    .sort((a, b) => Number(a.kind === 'Pod') - Number(b.kind === 'Pod'));
  return { id, severity, object, field, ...textOf(finding, english), params, suggestion, evidence, affected, since };
}
