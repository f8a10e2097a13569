// Reads no file and runs no program, so it is safe for a kubeconfig that somebody has uploaded.
import { isObject, utf8HeaderValue } from '#machinery';

export class KubeconfigError extends Error {
  override readonly name = 'KubeconfigError';
}

/** There is no kubeconfig, or it has no current context. */
export class NoContextError extends KubeconfigError {}

type Fields = Readonly<Record<string, unknown>>;

/** A whole kubeconfig, or one of its contexts, clusters and users. */
export interface Entry {
  readonly file: string;
  readonly fields: Fields;
}

/** @param file names it in errors @param allowsAliases false for an upload, whose aliases could expand without end @throws KubeconfigError */
export async function parseKubeconfig(file: string, text: string, allowsAliases = true): Promise<Entry> {
  const { parse } = await import('yaml');
  try {
    const fields: unknown =
      parse(text, {
        merge: allowsAliases,
        maxAliasCount: allowsAliases ? 100 : 0,
        uniqueKeys: false,
        logLevel: 'error',
      }) ?? {};
    if (isObject(fields)) return { file, fields };
  } catch {
    // The parser's message would quote the file, which holds credentials.
  }
  throw new KubeconfigError(`${file} is not a kubeconfig: it is not a valid YAML object`);
}

export function listIn({ fields }: Entry, name: string): Fields[] {
  const list = fields[name];
  return Array.isArray(list) ? list.filter(isObject) : [];
}

/** Of several files, the first that has the name wins. */
export function findEntry(files: readonly Entry[], type: 'context' | 'cluster' | 'user', name: string): Entry {
  const entries = files.flatMap((config) => listIn(config, `${type}s`).map((item) => ({ file: config.file, item })));
  const [found, second] = entries.filter(({ item }) => (item['name'] ?? '') === name);
  if (found === undefined) {
    const names = entries.map(({ item }) => item['name'] as string).join(', ') || 'none';
    throw new KubeconfigError(`the kubeconfig has no ${type} "${name}"; it has: ${names}`);
  }
  if (second?.file === found.file) throw new KubeconfigError(`${found.file} has the ${type} "${name}" twice`);
  const fields = found.item[type];
  return { file: found.file, fields: isObject(fields) ? fields : {} };
}

/** Undefined if the field is absent or empty. */
export function textIn({ file, fields }: Entry, name: string): string | undefined {
  const value = fields[name] ?? '';
  if (typeof value !== 'string') throw new KubeconfigError(`${name} in ${file} must be a string`);
  return value || undefined;
}

/** The decoded value of `<name>-data`. */
export function dataIn(entry: Entry, name: string): string | undefined {
  const data = textIn(entry, `${name}-data`);
  return data && Buffer.from(data, 'base64').toString('utf8');
}

/** The `Impersonate-…` headers. */
export function impersonationOf(user: Entry): Record<string, string[]> | undefined {
  const { 'as-groups': groups, 'as-user-extra': extra } = user.fields;
  const extras = Object.entries(isObject(extra) ? extra : {});
  const headers: [string, unknown][] = [
    ['impersonate-user', textIn(user, 'as')],
    ['impersonate-uid', textIn(user, 'as-uid')],
    ['impersonate-group', groups],
    ...extras.map(([key, values]): [string, unknown] => [`impersonate-extra-${encodeURIComponent(key)}`, values]),
  ];
  const given = headers
    .map(([name, values]) => [name, [values ?? []].flat().map(String).map(utf8HeaderValue)] as const)
    .filter(([, values]) => values.length > 0);
  if (given.length === 0) return undefined;
  if (textIn(user, 'as') === undefined)
    throw new KubeconfigError(`a user in ${user.file} has as-uid, as-groups or as-user-extra without as; add it`);
  return Object.fromEntries(given);
}
