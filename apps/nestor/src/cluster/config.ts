import { ask, dataDirectory, isServerDirectory } from '#cluster';
import { withoutPasswords } from '#machinery';
import { alignColumns } from '#terminal';
import { changesOf, clusterSchema, ineffectiveValues, keys, resolveConfig } from '../../../composition';
import { explainStartError } from '../../../local';
import { type UpOptions } from './up';

/** Prints the settings with which `nestor up` would start with the same flags, and the source of each. */
export async function printConfig(
  options: UpOptions & { readonly schema?: boolean; readonly output?: 'json' },
): Promise<void> {
  if (options.schema) return console.log(JSON.stringify(clusterSchema(), null, 2));
  const directory = dataDirectory(options.dataDir);
  const { config, notes } = await resolveConfig(directory, options, process.env).catch((error: unknown) => {
    throw explainStartError(error, directory);
  });
  const rows = [...keys.values()].map(({ path: key, setting }) => {
    const { text = setting.default, source = 'default' } = config.values.get(key) ?? {};
    return { key, value: text === undefined ? null : withoutPasswords(text), source };
  });
  const cells = rows.map(({ key, value, source }) => [
    key,
    source,
    value ?? `(${keys.get(key)?.setting.absent ?? 'not set'})`,
  ]);
  console.log(
    options.output === 'json' ? JSON.stringify(rows, null, 2) : alignColumns([['KEY', 'SOURCE', 'VALUE'], ...cells]),
  );
  const running = (await ask(directory.socket, 'report'))?.settings;
  const pending =
    running === undefined
      ? []
      : changesOf(running, config.values).map((change) => `the running cluster does not have ${change}`);
  // These notes describe `nestor up`, which ignores the keys of servers.
  const ineffective = isServerDirectory(directory.root) ? [] : ineffectiveValues(config);
  for (const note of [...notes, ...ineffective, ...pending]) console.error(`Note: ${note}`);
}
