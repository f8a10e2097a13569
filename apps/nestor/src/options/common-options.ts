import { Option } from 'commander';
import { defaultDataDirectory } from '#cluster';

/** `--output json`, for `OutputOptions`. */
export function outputOption(...more: string[]): Option {
  return new Option('-o, --output <format>', 'format for programs, instead of text').choices(['json', ...more]);
}

export const kubeconfigHelp = "the administrator's kubeconfig; default: the one in the data directory";

export function dataDir(): Option {
  return new Option('--data-dir <directory>', 'directory for state, keys and kubeconfig').default(
    defaultDataDirectory(process.env),
    'NESTOR_HOME, or ~/.nestor',
  );
}
