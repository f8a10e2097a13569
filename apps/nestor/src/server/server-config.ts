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
export function undoSettings(options: ConfigOptions): Promise<void> {
  return new ClusterSettings(terminalDialog, options.dataDir, options.timeout).undo(options);
}

function changeSettings(assignments: readonly Assignment[], options: ConfigOptions): Promise<void> {
  return new ClusterSettings(terminalDialog, options.dataDir, options.timeout).change(assignments, options);
}
