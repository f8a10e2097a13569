// Keeps variables and copied files from users who may read workloads and ConfigMaps, but no Secrets.
import { randomUUID } from 'node:crypto';
import { type ConfigMap, type Secret } from '#api';
import { digestOf, labelValue, type Manifest, projectLabel, serviceLabel, type ServicePlan } from '#compose';
import { isConfigMapKey } from '#machinery';
import { type LiveObject, serviceOf } from '../state/project-objects';
import { movePasswordsToVariables, type Passwords } from './passwords';

/** On a Secret: a random text that is part of each visible digest, so that nobody can test guessed passwords against one. */
export const saltAnnotation = 'compose.nestor.dev/salt';

/** Defined only for the Secrets of `withPrivateValues`. */
export function saltOf({ metadata }: LiveObject): string | undefined {
  return metadata?.annotations?.[saltAnnotation];
}

/** The key of a variable in its Secret. */
export function secretKeyOf(variable: string): string {
  return isConfigMapKey(variable).length === 0 ? variable : digestOf(variable);
}

/** Moves the values to Secrets that are named after their content. So a change replaces the pods, and `rollout undo` restores it. */
export function withPrivateValues(
  service: ServicePlan,
  existing: readonly LiveObject[],
  passwords: Passwords,
): ServicePlan {
  const workload = structuredClone(service.workload);
  const { name, namespace, labels: { [projectLabel]: project = '' } = {} } = workload.metadata;
  const { spec, metadata: { annotations = {} } = {} } = workload.spec?.template ?? {};
  const labels = { [projectLabel]: project, [serviceLabel]: labelValue(service.name) };
  const salt =
    existing.map((one) => serviceOf(one) === labels[serviceLabel] && saltOf(one)).find(Boolean) || randomUUID();
  const secrets: (Manifest & Secret)[] = [];
  const addSecret = (prefix: string, texts: [string, string][], binary?: Record<string, string>): string => {
    const data = { ...binary };
    for (const [key, text] of texts) data[key] = Buffer.from(text).toString('base64');
    const metadata = { name: `${prefix}-${digestOf([salt, data], 10)}`, namespace, labels };
    secrets.push({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { ...metadata, annotations: { [saltAnnotation]: salt } },
      data,
    });
    return metadata.name;
  };
  // Declared configs belong to no service.
  const copies: ConfigMap[] = service.objects.filter((one) => one.kind === 'ConfigMap' && serviceOf(one));
  for (const volume of spec?.volumes ?? []) {
    const { name: source = '', items } = volume.configMap ?? {};
    const copy = copies.find(({ metadata }) => metadata?.name === source);
    if (copy === undefined) continue;
    volume.secret = { secretName: addSecret(source, Object.entries(copy.data ?? {}), copy.binaryData), items };
    delete volume.configMap;
  }
  for (const container of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
    movePasswordsToVariables(container, passwords);
    if (container.env === undefined) continue;
    // Kubernetes does not expand the values of a Secret, so they lose their escapes.
    const texts = container.env.map((one): [string, string] => [
      secretKeyOf(one.name),
      one.value?.replaceAll('$$', '$') ?? '',
    ]);
    const secret = addSecret(`${container.name}-env`, texts);
    container.env = container.env.map((one) => ({
      name: one.name,
      valueFrom: { secretKeyRef: { name: secret, key: secretKeyOf(one.name) } },
    }));
  }
  if (secrets.length === 0 && service.objects.some(({ kind }) => kind === 'Secret')) addSecret(`${name}-salt`, []);
  if (secrets.length === 0) return service;
  for (const key of ['compose.nestor.dev/files', 'compose.nestor.dev/member-digest'])
    if (key in annotations) annotations[key] = digestOf([salt, annotations[key]]);
  return { ...service, workload, objects: [...service.objects.filter((one) => !copies.includes(one)), ...secrets] };
}
