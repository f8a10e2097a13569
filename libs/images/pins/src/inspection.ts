import { type Pod } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';

/** Of pods. With the value `true`, the node reports what the image of the first container declares. */
export const inspectAnnotation = 'images.nestor.dev/inspect';

/** The type of the pod condition whose message is the `ImageInspection` as JSON. If it is False, its message says why. */
export const inspectedCondition = 'images.nestor.dev/Inspected';

export interface ImageInspection {
  /** The digest under which the registry serves the image. Absent if no registry has served it, or the node cannot tell. */
  readonly digest?: string;
  readonly volumes: readonly string[];
  /** Docker's `Healthcheck`. Its fields come from the image, and are not validated. */
  readonly healthcheck?: object;
}

/** Undefined if the condition is absent, False or malformed. */
export function readInspection(pod: DeepReadonly<Pick<Pod, 'status'>>): ImageInspection | undefined {
  const condition = findCondition(pod.status, inspectedCondition);
  const parsed = condition?.status === 'True' ? parseJson(condition.message ?? '') : undefined;
  if (!isObject(parsed)) return undefined;
  const { digest, volumes, healthcheck } = parsed;
  if (!Array.isArray(volumes) || !volumes.every((path) => typeof path === 'string')) return undefined;
  if (digest !== undefined && !isDigest(digest)) return undefined;
  if (healthcheck !== undefined && !isObject(healthcheck)) return undefined;
  return { ...(digest && { digest }), volumes, ...(healthcheck && { healthcheck }) };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isDigest(value: unknown): value is string {
  return typeof value === 'string' && /^sha256:[0-9a-f]{64}$/.test(value);
}
