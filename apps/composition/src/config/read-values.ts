import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { nearestName } from '#machinery';
import { SettingsError } from '#process';
import { components } from '../../../components';
import { isList, type Key, keys, type Value, type Values } from './keys';

/** Where a description of a cluster comes from. */
export interface Origin {
  /** Relative paths start here. */
  readonly directory: string;
  /** The place of a key, for messages. */
  readonly sourceOf: (path: readonly string[]) => string;
}

/**
 * Reads data in the shape of `cluster.yaml`. A key without a value counts as absent. `ClusterConfig` checks the values.
 * @throws SettingsError with all unknown keys, and all values of the wrong shape
 */
export function readValues(data: unknown, { directory, sourceOf }: Origin): Values {
  const values = new Map<string, Value>();
  const problems: string[] = [];
  const visit = (value: unknown, parts: readonly string[]): void => {
    const path = parts.join('.');
    const key = parts.some((part) => part.includes('.')) ? undefined : keys.get(path);
    const refuse = (problem: string): void => void problems.push(`${sourceOf(parts)}: ${problem}`);
    if (key === undefined && !isSection(parts)) return refuse(unknownKey(parts));
    if (value === null || value === undefined) return;
    if (key === undefined) {
      if (typeof value !== 'object' || Array.isArray(value))
        return refuse(`${path || 'the content'} must be a map of keys and values.`);
      return Object.entries(value).forEach(([name, child]) => visit(child, [...parts, name]));
    }
    const items: unknown[] = isList(key.setting) && Array.isArray(value) ? value : [value];
    if (!items.every((item) => ['string', 'number', 'boolean'].includes(typeof item))) return refuse(wrongShape(key));
    const text = items.join(',');
    if (text !== '') values.set(path, valueOf(key, text, sourceOf(parts), directory));
  };
  visit(data, []);
  if (problems.length > 0) throw new SettingsError(problems);
  return values;
}

/** Makes paths absolute, so that they hold for later starts from other directories. */
export function valueOf(key: Key, text: string, source: string, directory: string): Value {
  const isPath = ['file', 'path'].includes(key.setting.kind) && text !== '-';
  if (!isPath) return { key, text, source };
  if (/\$(\{|HOME\b)/.test(text))
    throw new SettingsError([`${source}: ${key.path} has a variable, which is not expanded; write the path itself.`]);
  return { key, source, text: text.startsWith('~/') ? join(homedir(), text.slice(2)) : resolve(directory, text) };
}

function isSection([top, component, ...rest]: readonly string[]): boolean {
  if (top === undefined) return true;
  return (
    top === 'components' &&
    rest.length === 0 &&
    (component === undefined || components.some(({ name }) => name === component))
  );
}

function wrongShape({ path, component, setting }: Key): string {
  if (isList(setting)) return `${path} must be a list of texts.`;
  const hasSection = component === undefined && components.some(({ name }) => name === path);
  return hasSection
    ? `${path} must be true or false; its settings belong under components.${path}.`
    : `${path} must be a single value: ${setting.help}.`;
}

function unknownKey(parts: readonly string[]): string {
  const path = parts.join('.');
  const [, component, name = parts.at(-1) ?? ''] = parts;
  const names = components.map((one) => one.name);
  if (parts.length === 2) {
    const meant = nearestName(name, names);
    return `there is no component ${name}; ${meant === undefined ? `there are ${names.join(', ')}.` : `did you mean ${meant}?`}`;
  }
  if (components.find((one) => one.name === component)?.settings[name]?.isWiring) {
    const hint = component === 'gateway' && name === 'LISTEN_ADDRESS' ? '; set port instead' : '';
    return `${path} is only for separate processes: this cluster supplies it itself${hint}.`;
  }
  // A key may be in the wrong place, or have the name of its flag or variable. Later entries replace earlier ones.
  const all = [...keys.values()];
  const spellings = new Map([
    ...['components', ...names].map((one) => [one, one === 'components' ? one : `components.${one}`] as const),
    ...[...all, ...all.filter((key) => key.component === component)].flatMap((key) =>
      [key.name, key.flag, key.variable].map((spelling) => [spelling ?? key.name, key.path] as const),
    ),
  ]);
  const meant = spellings.get(nearestName(name.split('.').at(-1) ?? name, [...spellings.keys()]) ?? '');
  return `unknown key ${path}; ${meant === undefined ? 'nestor config lists all keys.' : `did you mean ${meant}?`}`;
}
