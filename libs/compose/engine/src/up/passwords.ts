// Viewers of a namespace can read workloads and ConfigMaps, so a password must not stand in a command, a label or a config.
import { type Container } from '#api';
import { type Manifest, type Project } from '#compose';
import { isObject } from '#machinery';
import { nameRisk, type Risk } from '#plans';
import { serviceOf } from '../state/project-objects';
import { isSecretVariable } from '../state/variables';

/** Shorter values appear in any manifest by chance. */
const SHORTEST_PASSWORD = 6;
/** Fields that hold the names of objects and images. The password `postgres` is in them by chance. */
const namingField = /^(name|namespace|image|(secret|claim|service)Name|compose\.nestor\.dev\/(project|service))$/;

/** By name, the values of the interpolated variables that are passwords or keys. The longest comes first, because it may contain another. */
export type Passwords = ReadonlyMap<string, string>;

export function listPasswords({ variables }: Pick<Project, 'variables'>): Passwords {
  const entries = [...variables]
    .map(([name, value = '']) => [name, value] as const)
    .filter(([name, value]) => value.length >= SHORTEST_PASSWORD && isSecretVariable(name, value));
  return new Map(entries.sort(([, a], [, b]) => b.length - a.length));
}

/**
 * Changes the container, so that its command and its health check take the passwords from variables, which the caller moves to a Secret.
 * The node expands `$(NAME)` in a command. In a probe it does not, so only a check that has a shell can be changed.
 */
export function movePasswordsToVariables(container: Container, passwords: Passwords): void {
  const added = new Map<string, string>();
  const names = new Map([...passwords].map(([name, value]) => [value, `NESTOR_${name}`]));
  if (names.size === 0) return;
  const anyPassword = new RegExp(`(${[...names.keys()].map((value) => RegExp.escape(value)).join('|')})`);
  /** Cuts a word at its passwords. The texts between them have the even indexes, and the names of their variables the odd ones. */
  const split = (word: string): string[] =>
    unescapeDollars(word)
      .split(anyPassword)
      .map((part, index) => {
        if (index % 2 === 0) return escapeDollars(part);
        added.set(names.get(part)!, escapeDollars(part));
        return names.get(part)!;
      });
  const withReferences = (word: string): string => {
    const parts = split(word);
    return parts.length === 1 ? word : parts.map((part, index) => (index % 2 === 0 ? part : `$(${part})`)).join('');
  };
  container.command &&= container.command.map(withReferences);
  container.args &&= container.args.map(withReferences);
  for (const exec of [container.readinessProbe?.exec, container.startupProbe?.exec]) {
    const [shell, flag, script = '', ...rest] = exec?.command ?? [];
    const parts = shell === '/bin/sh' && flag === '-c' && rest.length === 0 ? split(script) : [];
    if (exec === undefined || parts.length <= 1) continue;
    // The shell joins the script from its arguments and the variables, so the quotes around a password work as before.
    const joined = parts.map((part, index) => `\${${index % 2 === 0 ? index / 2 + 1 : part}}`).join('');
    exec.command = ['/bin/sh', '-c', `eval "${joined}"`, 'sh', ...parts.filter((_, index) => index % 2 === 0)];
  }
  if (added.size > 0)
    container.env = [...(container.env ?? []), ...[...added].map(([name, value]) => ({ name, value }))];
}

/** Kubernetes reads `$$` as one dollar sign. */
function escapeDollars(text: string): string {
  return text.replaceAll('$', () => '$$');
}

function unescapeDollars(text: string): string {
  return text.replaceAll('$$', '$');
}

/** The passwords that are still in manifests other than Secrets. */
export function findVisiblePasswordRisks(passwords: Passwords, manifests: readonly Manifest[]): Risk[] {
  // Only a service that an older version has started has its copied files in a ConfigMap. They are visible already.
  const isCopiedFiles = (manifest: Manifest): boolean => manifest.kind === 'ConfigMap' && Boolean(serviceOf(manifest));
  const texts = manifests.filter((one) => one.kind !== 'Secret' && !isCopiedFiles(one)).flatMap(collectTexts);
  const unquotedTexts = texts.map(removeQuoting);
  const isVisible = (value: string): boolean => {
    const unquoted = removeQuoting(value);
    const isQuoted = unquoted.length >= SHORTEST_PASSWORD && unquotedTexts.some((text) => text.includes(unquoted));
    return isQuoted || texts.some((text) => text.includes(value));
  };
  return [...passwords]
    .filter(([, value]) => isVisible(value))
    .map(([name]) => ({
      name: nameRisk('visible-secret', name),
      harm: `viewers of the namespace could read the value of ${name} in a health check, hook, label or config`,
      safeWay: 'Use it only under environment or secrets, or write the health check as one string, which a shell runs',
    }));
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
