// Viewers of a namespace can read workloads and ConfigMaps, so a password must not stand in a command, a label or a config.
import { type Container } from '#api';
import { objectId, type Project } from '#compose';
import { isObject } from '#machinery';
import { nameRisk, type Risk } from '#plans';
import { type LiveObject, serviceOf } from '../state/project-objects';
import { isSecretVariable, movedPasswordPrefix } from '../state/variables';

/** Shorter values appear in any manifest by chance. */
const SHORTEST_PASSWORD = 6;
/** Fields that hold the names of objects and images. The password `postgres` is in them by chance. */
const namingField = /^(name|namespace|image|(secret|claim|service)Name|compose\.nestor\.dev\/(project|service))$/;

/** The end of the name of a variable or flag whose value is a password, and not a setting about one, as in `TOKEN_ISSUER`. */
const passwordName = /(PASS(WORD|WD)?|_PWD?|SECRET|TOKEN|(API|ACCESS|MASTER|SECRET)_?KEY)$/;
/** A flag and its value. A value that starts like a flag, a path or a variable of the shell is no password. */
const flagWithValue = /(?<=^|\s)--?(\w[\w.-]*)[= ]["']?([^\s"'$/.-][^\s"']*)/g;
const passwordInUrl = /:\/\/[^\s/:@]*:([^\s/@$]+)@/g;

/** By name, the passwords and keys of a project. The longest comes first, because it may contain another. */
export type Passwords = ReadonlyMap<string, string>;

type NamedValue = readonly [name: string, value: string];

/** Those of interpolated variables, and those that the files spell out. */
export function listPasswords({
  name,
  variables,
  services,
}: Pick<Project, 'name' | 'variables' | 'services'>): Passwords {
  const all = Object.values(services);
  const interpolated = [...variables].map(([key, value = '']): NamedValue => [key, value]);
  const environment = all.flatMap((one) =>
    Object.entries(one.environment ?? {}).map(([key, value]): NamedValue => [key, value ?? '']),
  );
  const candidates = [
    ...interpolated.filter((one) => isSecretVariable(...one)),
    ...environment.filter(([key]) => passwordName.test(key.toUpperCase())),
    ...all.flatMap(({ entrypoint, command }) => findInCommand([...(entrypoint ?? []), ...(command ?? [])].join(' '))),
  ];
  // A password such as `postgres` is also the name of a user or program, so it cannot be hidden.
  const ordinary = new Set([
    name,
    ...Object.keys(services),
    ...all.flatMap(({ image = '' }) => image.split(/[/:]/)),
    ...environment.filter(([key]) => /(USER(NAME)?|_DB|DATABASE)$/.test(key)).map(([, value]) => value),
  ]);
  return collectPasswords(candidates.filter(([, value]) => !ordinary.has(value)));
}

function findInCommand(command: string): NamedValue[] {
  const ofFlags = [...command.matchAll(flagWithValue)].map(([, flag = '', value = '']): NamedValue => [
    flag.toUpperCase().replaceAll(/\W/g, '_'),
    value,
  ]);
  const ofUrls = [...command.matchAll(passwordInUrl)].map(([, value = '']): NamedValue => ['URL_PASSWORD', value]);
  return [...ofFlags.filter(([name]) => passwordName.test(name)), ...ofUrls];
}

/** A value keeps its first name, and another value with that name gets a number. */
export function collectPasswords(candidates: readonly NamedValue[]): Passwords {
  const passwords = new Map<string, string>();
  for (const [name, value] of candidates) {
    // A command shows a password with quotes or spaces only in part.
    if (value.length < SHORTEST_PASSWORD || passwords.values().some((known) => isPartOf(value, known))) continue;
    passwords.set(passwords.has(name) ? `${name}_${passwords.size}` : name, value);
  }
  return new Map([...passwords].sort(([, a], [, b]) => b.length - a.length));
}

function isPartOf(value: string, known: string): boolean {
  return value === known || known.split(/[\s"']/)[0] === value;
}

/**
 * Changes the container, so that its command and its health check take the passwords from variables, which the caller moves to a Secret.
 * The node expands `$(NAME)` in a command. In a probe it does not, so only a check that has a shell can be changed.
 */
export function movePasswordsToVariables(container: Container, passwords: Passwords): void {
  const added = new Map<string, string>();
  const names = new Map([...passwords].map(([name, value]) => [value, movedPasswordPrefix + name]));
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
export function findVisiblePasswordRisks(passwords: Passwords, manifests: readonly LiveObject[]): Risk[] {
  return [...locateVisiblePasswords(passwords, manifests)].map(([name, places]) => ({
    name: nameRisk('visible-secret', name),
    harm: `viewers of the namespace could read the value of ${name} in a health check, hook, label or config of ${places.join(', ')}`,
    safeWay: `Set it only in a service's environment or secrets. A shell in a hook or health check reads it from there as $$${name}`,
  }));
}

/** By the name of each password that viewers can read: the services or objects that show it. */
export function locateVisiblePasswords(passwords: Passwords, manifests: readonly LiveObject[]): Map<string, string[]> {
  // Only a service that an older version has started has its copied files in a ConfigMap. They are visible already.
  const isCopiedFiles = (manifest: LiveObject): boolean =>
    manifest.kind === 'ConfigMap' && Boolean(serviceOf(manifest));
  const places = new Map<string, string[]>();
  for (const manifest of manifests.filter((one) => one.kind !== 'Secret' && !isCopiedFiles(one))) {
    const texts = collectTexts(manifest);
    const unquotedTexts = texts.map(removeQuoting);
    const place = serviceOf(manifest) ?? objectId(manifest);
    for (const [name, value] of passwords) {
      const unquoted = removeQuoting(value);
      const isQuoted = unquoted.length >= SHORTEST_PASSWORD && unquotedTexts.some((text) => text.includes(unquoted));
      const isVisible = isQuoted || texts.some((text) => text.includes(value));
      if (isVisible && !places.get(name)?.includes(place)) places.getOrInsert(name, []).push(place);
    }
  }
  return places;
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
