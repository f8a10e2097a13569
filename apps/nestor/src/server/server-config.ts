import { UserError } from '#machinery';
import { type PlanFlags } from '#plans';
import { terminalDialog } from '#terminal';
import { ClusterSettings } from '../../../server';

interface ConfigOptions extends PlanFlags {
  readonly dataDir: string;
  /** In milliseconds. */
  readonly timeout: number;
}

type Assignment = Parameters<ClusterSettings['change']>[0][number];

/** `nestor server config set`. */
export function setSettings(words: readonly string[], options: ConfigOptions): Promise<void> {
  const assignments = words.map((word, index): Assignment => {
    const [, path, text] = /^([^=]+)=(.+)$/s.exec(word) ?? [];
    if (path !== undefined && text !== undefined) return [path, text];
    throw new UserError(`argument ${index + 1} must have the form key=value; nestor server config unset removes a key`);
  });
  return changeSettings(assignments, options);
}

/** `nestor server config unset`. */
export function unsetSettings(paths: readonly string[], options: ConfigOptions): Promise<void> {
  return changeSettings(
    paths.map((path) => [path, null]),
    options,
  );
}

/** `nestor server config undo`. */
export async function undoSettings({ dataDir, timeout }: ConfigOptions): Promise<void> {
  await new ClusterSettings(terminalDialog, dataDir, timeout).undo();
  console.log('No server has an unfinished change.');
}

async function changeSettings(assignments: readonly Assignment[], options: ConfigOptions): Promise<void> {
  await new ClusterSettings(terminalDialog, options.dataDir, options.timeout).change(assignments, options);
  if (options.dryRun) return;
  const paths = assignments.map(([path]) => path);
  console.log(`All servers have the new settings: ${paths.join(', ')}.`);
  if (paths.some((path) => /^(clusterDomain|dualStack|components\.node-agent\..*)$/.test(path)))
    console.log('Workers keep their settings; nestor node join --set changes them.');
  if (paths.includes('overlay'))
    console.log('The pods of each worker are cut off until you run its nestor node join again with the new --overlay.');
}
