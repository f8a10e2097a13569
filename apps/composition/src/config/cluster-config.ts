import { errorMessage, nearestName, withoutPasswords } from '#machinery';
import { parsers, type Settings, SettingsError, settingsWith } from '#process';
import { clusterOptions, keys, type Value, type Values } from './keys';

/** The validated description of a cluster that runs in one process. */
export class ClusterConfig {
  readonly options: Settings<typeof clusterOptions>;
  private readonly parsed = new Map<Value, unknown>();

  /** Reads the files that the values name. @throws SettingsError with all invalid values, and their sources */
  constructor(readonly values: Values) {
    const problems = new Set<string>();
    for (const value of values.values()) {
      const { kind, choices = [] } = value.key.setting;
      try {
        this.parsed.set(value, parsers[kind](value.text, value.key.setting));
      } catch (error) {
        const meant = nearestName(value.text, choices);
        const problem = `${labelOf(value)} is ${JSON.stringify(value.text)}, but ${errorMessage(error)}`;
        problems.add(withoutPasswords(meant === undefined ? `${problem}.` : `${problem}; did you mean ${meant}?`));
      }
    }
    if (problems.size > 0) throw new SettingsError([...problems]);
    this.options = settingsWith(clusterOptions, this.settingsOf(undefined));
  }

  /** The parsed values that are set for a component, by name. */
  settingsOf(component: string | undefined): Readonly<Record<string, unknown>> {
    return Object.fromEntries(this.valuesOf(component).map((value) => [value.key.name, this.parsed.get(value)]));
  }

  /** The same as environment variables, for a child process. The key `overlay` becomes the node agent's `OVERLAY`. */
  environmentOf(component: string): Readonly<Record<string, string>> {
    const variables = Object.fromEntries(this.valuesOf(component).map(({ key, text }) => [key.name, text]));
    const { overlay } = this.options;
    return component === 'node-agent' && overlay !== undefined ? { ...variables, OVERLAY: overlay } : variables;
  }

  /** A copy with other values, by path. */
  with(texts: Readonly<Record<string, string | number | boolean>>, source: string): ClusterConfig {
    const values = new Map(this.values);
    for (const [path, text] of Object.entries(texts))
      values.set(path, { key: keys.get(path)!, text: String(text), source });
    return new ClusterConfig(values);
  }

  private valuesOf(component: string | undefined): Value[] {
    return [...this.values.values()].filter(({ key }) => key.component === component);
  }
}

/** What the user wrote to set a value: a flag, a variable, or a key with its place. */
export function labelOf({ key, source }: Value): string {
  return source === key.flag || source === key.variable ? source : `${source}: ${key.path}`;
}

/** The texts of all values that differ from their defaults, by path and without passwords. */
export function textsOf(values: Values): Record<string, string> {
  const set = [...values.values()].filter(({ key, text }) => text !== key.setting.default);
  return Object.fromEntries(set.map(({ key, text }) => [key.path, withoutPasswords(text)]));
}

/** A line for each difference between earlier `textsOf` and the values: `nodes: 1 → 3 (--nodes)`. */
export function changesOf(before: Readonly<Record<string, string>>, values: Values): string[] {
  const after = textsOf(values);
  return [...keys.values()]
    .filter(({ path }) => before[path] !== after[path])
    .map(({ path, setting: { default: unset = 'not set' } }) => {
      const source = values.get(path)?.source ?? 'default';
      return `${path}: ${before[path] ?? unset} → ${after[path] ?? unset} (${source})`;
    });
}
