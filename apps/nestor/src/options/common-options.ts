import { type Command, Option } from 'commander';
import { defaultDataDirectory } from '#cluster';
import { repeated } from './parsers';

/** `--output json`, for `OutputOptions`. */
export function outputOption(...more: string[]): Option {
  return new Option('-o, --output <format>', 'format for programs, instead of text').choices(['json', ...more]);
}

/** Adds the flags of a command that runs through `runPlan`. */
export function withPlanOptions(command: Command, dryRunHelp = 'only print the plan'): Command {
  return command.option('--dry-run', dryRunHelp, false).option('--yes', 'do not ask for confirmation', false);
}

/** For a command whose plan can have risks. */
export function acceptOption(): Option {
  const description = 'accept the risk that a refusal has named; may be repeated. --yes accepts none';
  return new Option('--accept <risk>', description).argParser(repeated);
}

export const forHelp = "let the machine with this IPv4 address through the servers' firewalls for 30 minutes";

export const kubeconfigHelp = "the administrator's kubeconfig; default: the one in the data directory";

export function dataDir(): Option {
  return new Option('--data-dir <directory>', 'directory for state, keys and kubeconfig').default(
    defaultDataDirectory(process.env),
    'NESTOR_HOME, or ~/.nestor',
  );
}
