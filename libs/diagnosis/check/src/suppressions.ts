import { type Deployment } from '#api';
import { english, formatRef, likelyName, type Problem } from '#diagnosis';
import { isObject, terminalText, UserError } from '#machinery';
import { type CheckResult, type LocatedCause } from './check-manifests';
import { type Manifest } from './manifests';

const annotationPrefix = 'suppress.nestor.dev/';

/** Accepts a kind of cause, for a stated reason. */
export interface Suppression {
  readonly id: string;
  readonly reason: string;
  /** `service/web`. Absent: all objects. */
  readonly object?: string;
  readonly namespace?: string;
  /** Where it is written, for messages. */
  readonly source: string;
}

export interface CheckReport extends CheckResult {
  readonly suppressed: readonly (LocatedCause & { readonly reason: string })[];
}

/** Reads the suppressions in `--suppress` flags and in annotations. Throws a UserError if one is invalid. */
export function readSuppressions(
  flags: readonly string[],
  manifests: readonly Manifest[],
  defaultNamespace: string,
): Suppression[] {
  const all = [...flags.map(parseFlag), ...manifests.flatMap((manifest) => annotationsOf(manifest, defaultNamespace))];
  const ids = Object.keys(english.causes);
  for (const { id, reason, source } of all) {
    const meant = ids.includes(id) ? id : likelyName(id, ids);
    if (meant !== id)
      throw new UserError(
        terminalText(`${source}: there is no cause "${id}"${meant ? `; did you mean "${meant}"?` : ''}`),
      );
    if (reason.trim() === '') throw new UserError(terminalText(`${source}: the suppression of ${id} needs a reason`));
  }
  return all;
}

/** Moves the causes that a suppression covers to `suppressed`. The `unused` suppressions cover none. */
export function suppress(
  result: CheckResult,
  suppressions: readonly Suppression[],
): { report: CheckReport; unused: Suppression[] } {
  const causes: LocatedCause[] = [];
  const suppressed: CheckReport['suppressed'][number][] = [];
  for (const cause of result.causes) {
    const reason = suppressions.find((one) => covers(one, cause))?.reason;
    if (reason === undefined) causes.push(cause);
    else suppressed.push({ ...cause, reason });
  }
  const unused = suppressions.filter((one) => !result.causes.some((cause) => covers(one, cause)));
  return { report: { ...result, causes, suppressed }, unused };
}

function covers({ id, object, namespace }: Suppression, cause: Problem): boolean {
  // The claims of a StatefulSet have no manifest of their own.
  const subjects = [cause.object, ...(cause.object.kind === 'PersistentVolumeClaim' ? cause.affected : [])];
  const isMeant = subjects.some(
    (ref) => formatRef(ref) === object && (!namespace || !ref.namespace || ref.namespace === namespace),
  );
  return id === cause.id && (object === undefined || isMeant);
}

function parseFlag(text: string): Suppression {
  const [, id, object, reason = ''] = /^([^:=]+)(?::([a-z]+\/[^=]+))?=(.*)$/s.exec(text) ?? [];
  if (id !== undefined) return { id, object, reason, source: '--suppress' };
  throw new UserError(`--suppress needs CAUSE=REASON or CAUSE:kind/name=REASON, not "${text}"`);
}

function annotationsOf(manifest: Manifest, defaultNamespace: string): Suppression[] {
  const { kind = '', metadata } = manifest.object;
  // Many charts offer only `podAnnotations`.
  const ofPods = (manifest.object as Deployment).spec?.template?.metadata?.annotations;
  const annotations = [metadata?.annotations, ofPods].flatMap((each) => Object.entries(isObject(each) ? each : {}));
  return annotations
    .filter(([key]) => key.startsWith(annotationPrefix))
    .map(([key, reason]) => {
      const { file, line } = manifest.locate(['metadata', 'annotations', key]);
      return {
        id: key.slice(annotationPrefix.length),
        reason: typeof reason === 'string' ? reason : '',
        object: formatRef({ kind, name: metadata?.name ?? '' }),
        namespace: metadata?.namespace || defaultNamespace,
        source: `${file}:${line}`,
      };
    });
}
