// The values that a project's services get, and which of them are passwords or keys.
import { createHash } from 'node:crypto';
import { type Secret } from '#api';
import { containersOf } from './image-facts';
import { asJob, hasPods, type LiveObject, serviceOf } from './project-objects';

const secretName = /PASS|SECRET|TOKEN|KEY(?!CLOAK)|CREDENTIAL|SALT|DSN|(^|_)PW($|_)|_PWD/i;
/** Such a variable says where a password is, and is not the password. */
const locationName = /_(FILE|PATH|DIR)$/i;
const urlWithPassword = /:\/\/[^\s/:@]*:[^\s/@]+@/;
/** Starts the name of a variable that `up` adds for a password in a command. */
export const movedPasswordPrefix = 'NESTOR_';

/** The name by which the user knows a variable. */
export function nameInFiles(variable: string): string {
  return variable.startsWith(movedPasswordPrefix) ? variable.slice(movedPasswordPrefix.length) : variable;
}

/** Judges by the variable's name, and by whether the value is a URL with a password. */
export function isSecretVariable(name: string, value: string): boolean {
  return (secretName.test(name) && !locationName.test(name)) || urlWithPassword.test(value);
}

/**
 * By name, the values in all containers of the workload.
 * @param objects has the Secrets that the variables refer to
 */
export function readVariables(workload: LiveObject, objects: readonly LiveObject[]): Map<string, string[]> {
  const variables = new Map<string, string[]>();
  const containers = containersOf(asJob(workload).spec?.template);
  for (const { name, value = '', valueFrom } of containers.flatMap(({ env = [] }) => env)) {
    const { name: source, key = '' } = valueFrom?.secretKeyRef ?? {};
    const secret = objects.find(({ kind, metadata }) => kind === 'Secret' && metadata?.name === source) as
      | Secret
      | undefined;
    const text = secret ? Buffer.from(secret.data?.[key] ?? '', 'base64').toString() : value.replaceAll('$$', '$');
    variables.getOrInsert(name, []).push(text);
  }
  return variables;
}

/** A password or key that a project deploys. */
export interface SecretValue {
  /** The name of the variable, or of the Secret for an entry of `secrets`. */
  readonly name: string;
  /** The service that has the variable. Undefined for an entry of `secrets`. */
  readonly service?: string;
  readonly value: string;
  /** Of the name and the value. It has no salt, so only a Secret may hold it. */
  readonly digest: string;
}

/** @param sources has the Secrets that the variables refer to */
export function listSecretValues(objects: readonly LiveObject[], sources = objects): SecretValue[] {
  const ofVariables = objects
    .filter(hasPods)
    .flatMap((workload) =>
      [...readVariables(workload, sources)]
        .flatMap(([name, values]) => values.map((value) => ({ name, service: serviceOf(workload), value })))
        .filter(({ name, value }) => isSecretVariable(name, value)),
    );
  const declared = objects.filter(isDeclaredSecret).map((secret) => ({
    name: secret.metadata?.name ?? '',
    value: Object.values((secret as Secret).data ?? {}).join(''),
  }));
  return [...ofVariables, ...declared].map((one) => ({
    ...one,
    digest: createHash('sha256').update(`${one.name}\0${one.value}`).digest('base64url').slice(0, 22),
  }));
}

/** Whether it is the Secret for an entry of `secrets`. Those belong to no service. */
export function isDeclaredSecret(object: LiveObject): boolean {
  return object.kind === 'Secret' && serviceOf(object) === undefined;
}
