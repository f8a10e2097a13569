import { field, type FieldError, type FieldPath } from '#machinery';
import { defaultWeights } from '../plugins';
import { createProfile } from '../profile';
import { extensionPoints } from './configuration-schema';
import { type PluginReference, type Plugins, type PluginSet } from './configuration';

/** Plugins that Nestor has at these extension points only. */
const fixed: Readonly<Record<string, string>> = {
  preEnqueue: 'SchedulingGates',
  queueSort: 'PrioritySort',
  bind: 'DefaultBinder',
  postFilter: 'DefaultPreemption',
};

/** An upstream default plugin that has no counterpart here. It may be disabled. */
const missing = 'DynamicResources';

/**
 * Chooses the plugins of an extension point as upstream does: first those that the point configures anew, then the others of `multiPoint`, then those
 * that only the point enables. Returns them with their weights, which only matter for scores.
 * @param names the default plugins, in order
 */
export function selectPlugins(
  names: readonly string[],
  plugins: Plugins,
  [preparation, point]: readonly [preparation: string, point: string],
): ReadonlyMap<string, number> {
  const multi = merge(names, plugins['multiPoint']);
  const { enabled = [], disabled = [] } = plugins[point] ?? {};
  const off = new Set([...disabled, ...(plugins[preparation]?.disabled ?? [])].map(({ name }) => name));
  const selected = new Map<string, number>();
  const select = ({ name = '', weight }: PluginReference): void => {
    if (names.includes(name)) selected.set(name, weight || 1);
  };
  const own = new Set(enabled.map(({ name }) => name));
  const inherited = off.has('*') ? [] : multi.filter(({ name }) => !off.has(name));
  for (const plugin of enabled) if (inherited.some(({ name }) => name === plugin.name)) select(plugin);
  for (const plugin of inherited) if (!own.has(plugin.name)) select(plugin);
  for (const plugin of enabled) if (!selected.has(plugin.name ?? '')) select(plugin);
  return selected;
}

/** Whether a plugin with a fixed extension point is enabled. */
export function isEnabled(plugin: string, point: string, plugins: Plugins): boolean {
  return selectPlugins([plugin], plugins, ['', point]).has(plugin);
}

/** The entries that change nothing: entries for extension points that cannot be configured, and plugins at a point that they do not have. */
export function ignoredPlugins(plugins: Plugins): string[] {
  const { filters, scorers } = createProfile();
  const filtering = filters.map(({ name }) => name);
  const scoring = scorers.map(({ plugin }) => plugin.name);
  const effective: Readonly<Record<string, readonly string[]>> = {
    ...Object.fromEntries(Object.entries(fixed).map(([point, plugin]) => [point, [plugin]])),
    preFilter: filtering,
    filter: filtering,
    preScore: scoring,
    score: scoring,
  };
  return Object.entries(plugins).flatMap(([point, { enabled = [], disabled = [] } = {}]) => {
    if (point === 'multiPoint') return [];
    const names = effective[point];
    if (names === undefined) return enabled.length + disabled.length === 0 ? [] : [point];
    return enabled.flatMap(({ name = '' }, index) => (names.includes(name) ? [] : [`${point}.enabled[${index}]`]));
  });
}

function merge(names: readonly string[], { enabled = [], disabled = [] }: PluginSet = {}): readonly PluginReference[] {
  const off = new Set(disabled.map(({ name }) => name));
  const kept = off.has('*') ? [] : names.filter((name) => !off.has(name));
  const defaults = kept.map(
    (name) => enabled.find((plugin) => plugin.name === name) ?? { name, weight: defaultWeights[name] ?? 1 },
  );
  return [...defaults, ...enabled.filter(({ name }) => !kept.includes(name ?? ''))];
}

/** @param known the names of all plugins that filter or score */
export function validatePlugins(plugins: Plugins, known: readonly string[], path: FieldPath): FieldError[] {
  const all = [...known, ...Object.values(fixed)];
  const errors = extensionPoints.flatMap((point) => {
    const { enabled = [], disabled = [] } = plugins[point] ?? {};
    const seen = new Set<string>();
    return [
      ...enabled.flatMap(({ name = '' }, index) => {
        const at = path.child(point, 'enabled').index(index).child('name');
        if (name === '') return [field.required(at)];
        if (seen.has(name)) return [field.duplicate(at, name)];
        seen.add(name);
        return all.includes(name) ? [] : [field.notSupported(at, name, [...all].sort())];
      }),
      ...disabled.flatMap(({ name = '' }, index) =>
        name === '*' || all.includes(name) || name === missing
          ? []
          : [field.notSupported(path.child(point, 'disabled').index(index).child('name'), name, [...all].sort())],
      ),
    ];
  });
  const needed = ['preEnqueue', 'queueSort', 'bind'].flatMap((point) => {
    const plugin = fixed[point] ?? '';
    if (isEnabled(plugin, point, plugins)) return [];
    return [field.forbidden(path.child(point, 'disabled'), `${plugin} cannot be disabled`)];
  });
  return [...errors, ...needed];
}
