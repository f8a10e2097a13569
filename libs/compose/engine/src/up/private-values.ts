// Keeps variables and copied files from users who may read workloads and ConfigMaps, but no Secrets.
import { randomUUID } from 'node:crypto';
import { type ConfigMap, type Secret } from '#api';
import {
  digestOf,
  labelValue,
  type Manifest,
  type Project,
  projectLabel,
  serviceLabel,
  type ServicePlan,
  type Note,
} from '#compose';
import { isConfigMapKey, isObject } from '#machinery';
import { type LiveObject, serviceOf } from '../state/project-objects';

/** On a Secret: a random text that is part of each visible digest, so that nobody can test guessed passwords against one. */
export const saltAnnotation = 'compose.nestor.dev/salt';
/** Shorter values appear in any manifest by chance. */
const SHORTEST_PASSWORD = 6;
const passwordName = /PASS|SECRET|TOKEN|KEY(?!CLOAK)/i;
/** Such a variable says where a password is, and is not the password. */
const locationName = /_(FILE|PATH|DIR)$/i;
/** Fields that hold the names of objects and images. The password `postgres` is in them by chance. */
const namingField = /^(name|namespace|image|(secret|claim|service)Name|compose\.nestor\.dev\/(project|service))$/;

/** Defined only for the Secrets of `withPrivateValues`. */
export function saltOf({ metadata }: LiveObject): string | undefined {
  return metadata?.annotations?.[saltAnnotation];
}

/** The key of a variable in its Secret. */
export function secretKeyOf(variable: string): string {
  return isConfigMapKey(variable).length === 0 ? variable : digestOf(variable);
}

/** Moves the values to Secrets that are named after their content. So a change replaces the pods, and `rollout undo` restores it. */
export function withPrivateValues(service: ServicePlan, existing: readonly LiveObject[]): ServicePlan {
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

/** Commands, health checks, labels and configs cannot refer to a Secret. */
export function reportVisiblePasswords({ variables }: Project, manifests: readonly Manifest[], note: Note): void {
  // Only a service that an older version has started has its copied files in a ConfigMap. It gets a warning of its own.
  const isCopiedFiles = (manifest: Manifest): boolean => manifest.kind === 'ConfigMap' && Boolean(serviceOf(manifest));
  const texts = manifests.filter((one) => one.kind !== 'Secret' && !isCopiedFiles(one)).flatMap(collectTexts);
  const unquotedTexts = texts.map(removeQuoting);
  const advice = 'use it only under environment or secrets, and let a shell in the container expand it';
  for (const [name, value = ''] of variables) {
    if (!passwordName.test(name) || locationName.test(name) || value.length < SHORTEST_PASSWORD) continue;
    const unquoted = removeQuoting(value);
    const isVisible =
      texts.some((text) => text.includes(value)) ||
      (unquoted.length >= SHORTEST_PASSWORD && unquotedTexts.some((text) => text.includes(unquoted)));
    if (isVisible)
      note(undefined, `the variable ${name} has a value that viewers of the namespace can read; ${advice}`);
  }
}

/** The texts in a manifest, with each command as one text. Omits `env`, which has values only if an older version has started the service. */
function collectTexts(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  if (Array.isArray(value))
    return value.every((word) => typeof word === 'string') ? [value.join(' ')] : value.flatMap(collectTexts);
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([field, child]) => {
    if (field === 'data' && isObject(child)) return Object.values(child).flatMap(collectTexts);
    const isEnvironment = field === 'env' && Array.isArray(child);
    return isEnvironment || namingField.test(field) ? [] : collectTexts(child);
  });
}

/** Splitting a command into words drops quotes, backslashes and spaces, and escaping it for Kubernetes doubles dollar signs. */
function removeQuoting(text: string): string {
  return text.replaceAll(/["'\\\s]/g, '').replaceAll(/\$+/g, '$');
}
