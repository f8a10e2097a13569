import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type ResourceCache } from '../../core/cache/resource-cache';
import { type AdmissionRequest } from '../admission';

/** Where a call of a webhook is among the calls of a request. `round` is 1 if the webhook sees the changes of later ones. */
export interface CallPlace {
  readonly round: 0 | 1;
  readonly index: number;
}

interface Hook {
  readonly name: string;
}

/** Notes in the audit log whether a webhook has changed the object, and from the level `Request` on how. */
export function noteMutation(
  { audit }: AdmissionRequest,
  hook: Hook,
  { round, index }: CallPlace,
  patch: string | undefined,
  configurations: ResourceCache,
): void {
  if (audit === undefined) return;
  const place = `webhook.admission.k8s.io/round_${round}_index_${index}`;
  const names = { configuration: configurationOf(hook, configurations), webhook: hook.name };
  audit.annotate(`mutation.${place}`, JSON.stringify({ ...names, mutated: patch !== undefined }));
  if (patch === undefined) return;
  const value = JSON.stringify({ ...names, patch: JSON.parse(patch) as unknown, patchType: 'JSONPatch' });
  audit.annotate(`patch.${place}`, value, 'Request');
}

/** Notes what a webhook wants to have in the audit log. */
export function noteResponse(
  { audit }: AdmissionRequest,
  { name }: Hook,
  annotations: Readonly<Record<string, string>> = {},
): void {
  if (audit === undefined) return;
  for (const [key, value] of Object.entries(annotations)) audit.annotate(`${name}/${key}`, value);
}

function configurationOf(hook: Hook, configurations: ResourceCache): string {
  for (const { object } of configurations.range(configurations.prefix)) {
    const { webhooks = [], metadata } = object as DeepReadonly<KubernetesObject> & { webhooks?: readonly Hook[] };
    if (webhooks.includes(hook)) return metadata?.name ?? '';
  }
  return '';
}
