import { type Condition, type DeepReadonly, type KubernetesObject } from '#machinery';

type WithStatus = DeepReadonly<KubernetesObject> & {
  readonly status?: { readonly conditions?: readonly Condition[]; readonly observedGeneration?: number };
};

/** Parses a condition. `Ready` means `Ready=True`. Case does not matter, as in kubectl. */
export function parseCondition(text: string): { readonly type: string; readonly status: string } {
  const match = /^([A-Za-z0-9./_-]+)(?:=(True|False|Unknown))?$/i.exec(text);
  if (match === null)
    throw new TypeError(`${JSON.stringify(text)} is not a valid condition: use 'Ready', 'Ready=False' or 'deleted'`);
  return { type: match[1] ?? '', status: match[2] ?? 'True' };
}

/** Whether the object meets the condition. Like kubectl, ignores conditions of an older generation. */
export function hasCondition(
  object: DeepReadonly<KubernetesObject>,
  wanted: Pick<Condition, 'type' | 'status' | 'reason'>,
): boolean {
  const { status } = object as WithStatus;
  const found = status?.conditions?.find(({ type }) => isSame(type, wanted.type));
  if (found === undefined || !isSame(found.status, wanted.status)) return false;
  if (wanted.reason !== undefined && found.reason !== wanted.reason) return false;
  const seen = found.observedGeneration ?? status?.observedGeneration;
  return seen === undefined || seen >= (object.metadata?.generation ?? 0);
}

/** One line per condition: `Available=False MinimumReplicasUnavailable: Deployment does not have minimum availability.` */
export function conditionLines(object: DeepReadonly<KubernetesObject>): string[] {
  return ((object as WithStatus).status?.conditions ?? []).map(
    ({ type, status, reason = '', message = '' }) =>
      `${type}=${status} ${reason}${message === '' ? '' : `: ${message}`}`,
  );
}

function isSame(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}
