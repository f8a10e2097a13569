import { compareText, differences, encodeJson, type FieldChange } from '#machinery';
import { formatRef, type Problem, refOf } from './problem';
import { type Context, quote } from './finding';
import { type AnyObject, type Kind, type Of } from './snapshot';
import { containersOf, isKind, type Workload } from './workloads';

interface Change {
  readonly time: string;
  readonly text: string;
}

/** An earlier change is unlikely to be related. */
const relevantMs = 24 * 3600_000;
/** The two timestamps of a new object may differ by their rounding. */
const roundingMs = 1000;
const mostFields = 4;
/** Variables, arguments and headers may hold passwords, so only these values are shown. */
const harmlessValue = /\.(image|port|containerPort|path|mountPath|scheme|cpu|memory|\w*[nN]ame|runAs\w+|\w+Seconds)$/;

/** Adds the last change before a cause: of its object, its pod template, or the ConfigMaps and Secrets that the template uses. */
export function withLastChange({ view, workloads }: Context, cause: Problem): Problem {
  const { kind, namespace = '', name } = cause.object;
  if (view.snapshot.isSimulated || kind === 'Node') return cause;
  const workload = workloads.of(cause.object);
  const own = updateOf(view.find(kind as Kind, namespace, name));
  const changes = [
    ...((workload && rolloutOf(workload, own[0]?.time)) ?? own),
    ...(workload ? settingsOf(workload) : []).flatMap(([used, key]) =>
      key ? updateOf(view.find(used, namespace, key)) : [],
    ),
  ];
  const failedAt = Date.parse(cause.since ?? '') || view.now;
  const [last] = changes
    .filter(({ time }) => Date.parse(time) <= failedAt && failedAt - Date.parse(time) < relevantMs)
    .sort((a, b) => compareText(b.time, a.time));
  return last ? { ...cause, evidence: [...cause.evidence, ...quote('change', `${last.time} ${last.text}`)] } : cause;
}

function updateOf(object: AnyObject | undefined): Change[] {
  const { managedFields = [], creationTimestamp = '' } = object?.metadata ?? {};
  return managedFields.flatMap(({ manager, time = '' }) =>
    object && Date.parse(time) - Date.parse(creationTimestamp) > roundingMs
      ? { time, text: `${manager} changed ${formatRef(refOf(object))}` }
      : [],
  );
}

function settingsOf({ spec }: Workload): ['ConfigMap' | 'Secret', string | undefined][] {
  const pairs = [
    ...(spec.volumes ?? []).map(({ configMap, secret }) => [configMap?.name, secret?.secretName]),
    ...containersOf(spec).flatMap(({ container: { env = [], envFrom = [] } }) => [
      ...envFrom.map(({ configMapRef, secretRef }) => [configMapRef?.name, secretRef?.name]),
      ...env.map(({ valueFrom }) => [valueFrom?.configMapKeyRef?.name, valueFrom?.secretKeyRef?.name]),
    ]),
  ];
  return pairs.flatMap(([configMap, secret]) => [configMap ? ['ConfigMap', configMap] : ['Secret', secret]]);
}

/** Undefined without an earlier revision. Empty after a mere restart, which only brings an earlier change to light. */
function rolloutOf({ controllers }: Workload, updatedAt = ''): Change[] | undefined {
  const revisionOf = ({ metadata }: AnyObject): number =>
    Number(metadata?.annotations?.['deployment.kubernetes.io/revision']);
  const [current, previous] = controllers
    .filter((each): each is Of<'ReplicaSet'> => isKind(each, 'ReplicaSet'))
    .sort((a, b) => revisionOf(b) - revisionOf(a));
  if (current === undefined || previous === undefined) return undefined;
  const fields = differences(previous.spec?.template?.spec, current.spec?.template?.spec);
  const more = fields.length > mostFields ? [`${fields.length - mostFields} more`] : [];
  const text = `revision ${revisionOf(current)}: ${[...fields.slice(0, mostFields).map(formatField), ...more].join('; ')}`;
  // A rollback uses an old ReplicaSet again.
  const isReused = current.metadata?.annotations?.['deployment.kubernetes.io/revision-history'] !== undefined;
  return fields.length === 0
    ? []
    : [{ time: isReused ? updatedAt : (current.metadata?.creationTimestamp ?? ''), text }];
}

function formatField({ path, before, after }: FieldChange): string {
  if (before === undefined || after === undefined) return `${path} ${before === undefined ? 'added' : 'removed'}`;
  return harmlessValue.test(path) ? `${path} ${encodeJson(before)} → ${encodeJson(after)}` : `${path} changed`;
}
