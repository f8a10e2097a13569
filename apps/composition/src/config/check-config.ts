import { checkedPlan, type DataDirectory, freePlanIndex, readIdentity } from '#cluster';
import { SettingsError, settingsWith } from '#process';
import { components } from '../../../components';
import { type ClusterConfig, labelOf } from './cluster-config';
import { electionTimingProblems, virtualAddressTimingProblems } from './election-timings';
import { type Value } from './keys';

/**
 * Checks the values against each other, and against what the cluster in the directory was created with. Changes nothing.
 * @throws SettingsError
 */
export async function checkConfig(config: ClusterConfig, directory: DataDirectory): Promise<void> {
  try {
    checkedPlan((await readIdentity(directory)) ?? { plan: freePlanIndex(), ...config.options }, config.options);
    const timingProblems = [
      ...virtualAddressTimingProblems(config),
      ...components.flatMap(({ name }) => electionTimingProblems(config, name)),
    ];
    if (timingProblems.length > 0) throw new SettingsError(timingProblems);
    for (const component of components) {
      const given = config.settingsOf(component.name);
      if (Object.keys(given).length === 0) continue;
      const own = Object.entries(component.settings).filter(([, { isWiring }]) => !isWiring);
      await component.check?.(settingsWith(Object.fromEntries(own), given));
    }
  } catch (error) {
    throw withSources(error, config);
  }
}

/** Adds to a `SettingsError` where the values come from that it names or quotes. */
export function withSources(error: unknown, { values }: ClusterConfig): unknown {
  if (!(error instanceof SettingsError)) return error;
  const explain = (problem: string): string[] => {
    const words = problem.split(/[\s;:,=]+|\.$/);
    const isMeant = ({ key, text }: Value): boolean =>
      words.includes(key.name) ||
      (key.setting.kind === 'list' && text.split(/[,=]/).some((part) => words.includes(part)));
    return [problem, ...[...values.values()].filter(isMeant).map((value) => `  see ${labelOf(value)}`)];
  };
  return new SettingsError(error.problems.flatMap(explain));
}
