import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { writeFileAtomically } from '#pki';
import { components } from '../../../components';
import { type DataDirectory } from '../data-directory/data-directory';
import { configHeader } from '../data-directory/directory-contents';
import { UserError } from '../user-error';
import { changesOf, ClusterConfig, textsOf } from './cluster-config';
import { ConfigFile, decodeText } from './config-file';
import { type Key, keys, type Value } from './keys';
import { valueOf } from './read-values';

/** The flags of `nestor up` that the user gave, by commander's names for them: `dualStack`. */
export type ConfigFlags = Readonly<Record<string, unknown>> & { readonly config?: string };

export interface ResolvedConfig {
  readonly config: ClusterConfig;
  /** How it differs from the stored one, a line each. */
  readonly changes: readonly string[];
  /** Notes on variables that are set and not read. */
  readonly notes: readonly string[];
  /** Writes `cluster.yaml`, if it differs. */
  save(): Promise<void>;
}

/** Has the text of `--config` for child processes, because a pipe can be read only once. */
const textVariable = 'NESTOR_CONFIG_TEXT';
/** A variable may have 128 KiB. */
const maximumBytes = 100_000;

/** Stored data depend on these, so they stay if the file of `--config` does not mention them. */
const kept =
  /^(runtime|ha|federation|dualStack|clusterCidr|serviceCidr|components\.gateway\.ENCRYPTION_PROVIDER_CONFIG)$/;
/** CI systems and applications set variables of these names for themselves. */
const commonNames = /^(RUNTIME|NODES|NODE_NAME|NODE_IP|LOG_LEVEL|PUBLIC_URL|HTTPS?_PORT)$/;

/**
 * Combines, in rising precedence: `cluster.yaml` or the file of `--config`, environment variables, and flags. Changes no files.
 * @throws SettingsError or UserError
 */
export async function resolveConfig(
  directory: DataDirectory,
  flags: ConfigFlags,
  env: NodeJS.ProcessEnv,
): Promise<ResolvedConfig> {
  const storedText = await readStored(directory.configFile);
  const given = flags.config === undefined ? undefined : await readGiven(flags.config, env);
  const stored = new ConfigFile(storedText ?? '', directory.configFile);
  const values = new Map([...stored.values].filter(([path]) => given === undefined || kept.test(path)));
  for (const [path, value] of given?.values ?? []) values.set(path, value);
  const wiring = new Set(
    components.flatMap(({ settings }) => Object.keys(settings).filter((name) => settings[name]?.isWiring)),
  );
  const notes = new Map([...wiring].filter((name) => env[name]).map((name) => [name, 'it is for separate processes']));
  for (const key of keys.values()) {
    const { variable = '', path } = key;
    const text = env[variable];
    if (text && (commonNames.test(variable) || wiring.has(variable)))
      notes.set(variable, `set ${path} in cluster.yaml instead`);
    else if (text) values.set(path, valueOf(key, text, variable, process.cwd()));
    const flagged = flagValue(key, flags);
    if (flagged?.text === '') values.delete(path);
    else if (flagged !== undefined) values.set(path, flagged);
  }
  return {
    config: new ClusterConfig(values),
    changes: changesOf(textsOf(stored.values), values),
    notes: [...notes].map(([name, advice]) => `nestor up does not read the variable ${name}: ${advice}`),
    save: async () => {
      const isReplaced = given !== undefined && given.text !== storedText;
      const base = isReplaced ? new ConfigFile(given.text, directory.configFile) : stored;
      const body = base.withValues(values);
      // A file that the user put here stays the user's.
      const isOwn = storedText === undefined || storedText.includes(configHeader);
      const text = isOwn && !body.includes(configHeader) ? `${configHeader}\n${body}` : body;
      if (text !== storedText) await writeFileAtomically(directory.configFile, text);
    },
  };
}

function flagValue(key: Key, flags: ConfigFlags): Value | undefined {
  const { flag = '' } = key;
  const given = flags[flag.slice(2).replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())] as
    string | number | boolean | undefined;
  if (given === undefined) return undefined;
  return given === '' ? { key, text: '', source: flag } : valueOf(key, String(given), flag, process.cwd());
}

async function readStored(path: string): Promise<string | undefined> {
  try {
    return decodeText(await readFile(path));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    throw new UserError(`cannot read ${path} (${code})`, { cause: error });
  }
}

/** @param path `-` is standard input */
async function readGiven(path: string, env: NodeJS.ProcessEnv): Promise<ConfigFile> {
  let text = env[textVariable];
  if (text === undefined) {
    const chunks: Buffer[] = [];
    let size = 0;
    try {
      for await (const chunk of (path === '-' ? process.stdin : createReadStream(path)) as AsyncIterable<Buffer>) {
        chunks.push(chunk);
        if ((size += chunk.length) > maximumBytes) break;
      }
    } catch (error) {
      throw new UserError(`cannot read ${path}, the file of --config (${(error as NodeJS.ErrnoException).code})`, {
        cause: error,
      });
    }
    if (size > maximumBytes) throw new UserError(`${path}, the file of --config, has more than ${maximumBytes} bytes`);
    text = decodeText(Buffer.concat(chunks));
  }
  const file = new ConfigFile(text, path === '-' ? 'stdin' : path);
  env[textVariable] = text;
  return file;
}
