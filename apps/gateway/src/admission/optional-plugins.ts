import { SettingsError } from '#process';
import { type OptionalPlugin } from '../config';

const optionalPlugins: readonly OptionalPlugin[] = ['ExtendedResourceToleration'];

/** Reads upstream's `--enable-admission-plugins`. Throws a SettingsError for plugins that are unknown or always on. */
export function parseEnabledPlugins(names: readonly string[]): ReadonlySet<OptionalPlugin> {
  return new Set(
    names.map((name) => {
      const known = optionalPlugins.find((plugin) => plugin === name);
      if (known !== undefined) return known;
      throw new SettingsError([`cannot enable the admission plugin ${name}; possible: ${optionalPlugins.join(', ')}`]);
    }),
  );
}
