import { type EnvVarSource, type FileKeySelector, type Service } from '#api';
import { type DeepReadonly, errorMessage, isRelaxedEnvVarName } from '#machinery';
import { type ObjectReader } from '../node/object-reader';
import { type Allocatable, fieldValue, type PodAddresses, resourceValue } from '../pod-model/downward';
import { configError } from '../pod-model/errors';
import { expand } from '../pod-model/expand';
import { type ContainerSpec, findContainer, type PodObject } from '../pod-model/pod-containers';
import { serviceEnvironment } from './service-env';

export interface EnvironmentSources {
  readonly objects: ObjectReader;
  services(namespace: string): readonly DeepReadonly<Service>[];
  readonly addresses: PodAddresses;
  readonly allocatable: Allocatable;
  /** Reads a variable from a file of the pod. Undefined if it is optional and missing, or if containers are simulated. */
  readonly fromFile: (reference: DeepReadonly<FileKeySelector>) => Promise<string | undefined>;
}

type Variables = { readonly name: string; readonly value: string }[];

/**
 * A container's environment, in the order of precedence: `envFrom`, then `env`, which may refer to earlier variables
 * and to the variables of Services, then Services. Throws `ContainerError` with upstream's message if a required object or key
 * is missing.
 */
export async function environmentOf(
  pod: PodObject,
  container: ContainerSpec,
  sources: EnvironmentSources,
): Promise<Variables> {
  const namespace = pod.metadata?.namespace ?? '';
  const linked = pod.spec?.enableServiceLinks === false ? [] : sources.services(namespace);
  const master = sources.services('default').filter(({ metadata }) => metadata?.name === 'kubernetes');
  // Last, so that a Service named `kubernetes` in the pod's own namespace does not hide the API server.
  const services = serviceEnvironment([...linked, ...master]);
  const env = await fromSources(namespace, container, sources);
  for (const variable of container.env ?? []) {
    const value =
      variable.valueFrom === undefined
        ? expand(variable.value ?? '', (name) => env.get(name) ?? services.get(name))
        : await fromReference(pod, container, variable.valueFrom, sources);
    if (value !== undefined) env.set(variable.name, value);
  }
  for (const [name, value] of services) if (!env.has(name)) env.set(name, value);
  return [...env].map(([name, value]) => ({ name, value }));
}

async function fromSources(
  namespace: string,
  container: ContainerSpec,
  { objects }: EnvironmentSources,
): Promise<Map<string, string>> {
  const env = new Map<string, string>();
  for (const { prefix = '', configMapRef, secretRef } of container.envFrom ?? []) {
    const reference = configMapRef ?? secretRef;
    const name = reference?.name ?? '';
    const source = await (configMapRef === undefined
      ? objects.secret(namespace, name)
      : objects.configMap(namespace, name));
    if (source === undefined && reference?.optional !== true) {
      throw configError(`${configMapRef === undefined ? 'secret' : 'configmap'} "${name}" not found`);
    }
    const data = configMapRef === undefined ? decodeAll(source?.data) : source?.data;
    for (const [key, value] of Object.entries(data ?? {})) {
      if (isRelaxedEnvVarName(prefix + key).length === 0) env.set(prefix + key, value);
    }
  }
  return env;
}

async function fromReference(
  pod: PodObject,
  container: ContainerSpec,
  source: DeepReadonly<EnvVarSource>,
  { objects, addresses, allocatable, fromFile }: EnvironmentSources,
): Promise<string | undefined> {
  const namespace = pod.metadata?.namespace ?? '';
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef } = source;
  if (fieldRef !== undefined) return tryValue(() => fieldValue(pod, fieldRef.fieldPath, addresses));
  if (resourceFieldRef !== undefined) {
    const { containerName, resource, divisor } = resourceFieldRef;
    const target =
      containerName === undefined || containerName === '' ? container : findContainer(pod, containerName)?.spec;
    if (target === undefined) throw configError(`container ${containerName} not found`);
    return tryValue(() => resourceValue(pod, target, resource, divisor, allocatable));
  }
  if (configMapKeyRef !== undefined) {
    const { name = '', key, optional } = configMapKeyRef;
    const map = await objects.configMap(namespace, name);
    if (map === undefined && optional !== true) throw configError(`configmap "${name}" not found`);
    const value = map?.data?.[key] ?? decode(map?.binaryData?.[key]);
    if (value === undefined && optional !== true) {
      throw configError(`couldn't find key ${key} in ConfigMap ${namespace}/${name}`);
    }
    return value;
  }
  if (secretKeyRef !== undefined) {
    const { name = '', key, optional } = secretKeyRef;
    const secret = await objects.secret(namespace, name);
    if (secret === undefined && optional !== true) throw configError(`secret "${name}" not found`);
    const value = decode(secret?.data?.[key]);
    if (value === undefined && optional !== true) {
      throw configError(`couldn't find key ${key} in Secret ${namespace}/${name}`);
    }
    return value;
  }
  if (fileKeyRef !== undefined) return fromFile(fileKeyRef);
  throw configError('the source of the environment variable is not supported');
}

function tryValue(value: () => string): string {
  try {
    return value();
  } catch (error) {
    throw configError(errorMessage(error));
  }
}

function decode(base64: string | undefined): string | undefined {
  return base64 === undefined ? undefined : Buffer.from(base64, 'base64').toString('utf8');
}

function decodeAll(data: Readonly<Record<string, string>> | undefined): Record<string, string> {
  return Object.fromEntries(Object.entries(data ?? {}).map(([key, value]) => [key, decode(value) ?? '']));
}
