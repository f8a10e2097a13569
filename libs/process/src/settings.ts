import { errorMessage } from '#machinery';
import { type Kinds, parsers } from './setting-kinds';

/** One environment variable. */
export interface Setting {
  readonly kind: keyof Kinds;
  /** Description in one line, without a full stop. */
  readonly help: string;
  /** Default value, as text. Without `default` and `optional` the variable is required. */
  readonly default?: string;
  /** If set, the variable may be absent, and its value is then undefined. */
  readonly optional?: true;
  /** What applies when an optional variable is absent, for the documentation. */
  readonly absent?: string;
  /** Another variable, without which this one has no effect. */
  readonly needs?: string;
  /** Valid values of the kind `choice`. */
  readonly choices?: readonly string[];
  /** Least and greatest value of the kinds `integer` and `count`. */
  readonly bounds?: readonly [number, number];
  /** Connects a separate process to the others. Where the cluster is one process, Nestor supplies the value and users cannot set it. */
  readonly isWiring?: true;
}

/** The settings of an app, by the name of the environment variable. */
export type SettingsTable = Readonly<Record<string, Setting>>;

type Value<S extends Setting> = S extends { readonly choices: readonly (infer C)[] } ? C : Kinds[S['kind']];

/** The values of the settings of a table, by the name of the environment variable. */
export type Settings<T extends SettingsTable> = {
  readonly [Name in keyof T]: T[Name] extends { readonly optional: true } ? Value<T[Name]> | undefined : Value<T[Name]>;
};

/** All problems with the settings, one sentence each. */
export class SettingsError extends Error {
  override readonly name = 'SettingsError';

  constructor(readonly problems: readonly string[]) {
    super(problems.join('\n'));
  }
}

/** Reads settings from environment variables; empty ones count as absent. A SettingsError lists all problems. */
export function readSettings<T extends SettingsTable>(table: T, env: NodeJS.ProcessEnv): Settings<T> {
  const problems: string[] = [];
  const values: Record<string, unknown> = {};
  for (const [name, setting] of Object.entries(table)) {
    const text = env[name] === undefined || env[name] === '' ? setting.default : env[name];
    if (text === undefined) {
      if (setting.optional !== true) problems.push(`${name} is not set: ${setting.help}.`);
      continue;
    }
    try {
      values[name] = parsers[setting.kind](text, setting);
    } catch (error) {
      problems.push(`${name} is ${JSON.stringify(text)}, but ${errorMessage(error)}.`);
    }
  }
  if (problems.length > 0) throw new SettingsError(problems);
  return values as Settings<T>;
}

/** Marks all settings of a table as `isWiring`. */
export function wiring<const T extends SettingsTable>(table: T): T {
  const marked = Object.entries(table).map(([name, setting]) => [name, { ...setting, isWiring: true }]);
  return Object.fromEntries(marked) as T;
}

/** A warning for each variable that is set, but has no effect because another one is not. */
export function ineffectiveSettings(table: SettingsTable, env: NodeJS.ProcessEnv): string[] {
  return Object.entries(table)
    .filter(([name, { needs }]) => needs !== undefined && env[name] && !env[needs])
    .map(([name, { needs }]) => `${name} has no effect without ${needs}`);
}

/** The settings of a component that starts without an environment: known values, and defaults for all others. */
export function settingsWith<T extends SettingsTable>(table: T, known: Readonly<Record<string, unknown>>): Settings<T> {
  const others = Object.entries(table).filter(([name]) => !Object.hasOwn(known, name));
  return { ...readSettings(Object.fromEntries(others), {}), ...known } as Settings<T>;
}

/** The description of a table for `--help`. */
export function describeSettings(table: SettingsTable): string {
  const names = Object.keys(table);
  const width = Math.max(...names.map((name) => name.length));
  return names
    .map((name) => {
      const setting = table[name] as Setting;
      return `  ${name.padEnd(width)}  ${setting.help} (${kindOf(setting)}; ${defaultOf(setting)})\n`;
    })
    .join('');
}

/** `choice of docker, fake`, `duration`. */
function kindOf({ kind, choices }: Setting): string {
  return choices === undefined ? kind : `${choices.join(' | ')}`;
}

/** `default 15s`, `default: the host name`, `optional`, `required`. */
function defaultOf(setting: Setting): string {
  if (setting.default !== undefined) return `default ${setting.default}`;
  if (setting.absent !== undefined) return `default: ${setting.absent}`;
  return setting.optional === true ? 'optional' : 'required';
}
