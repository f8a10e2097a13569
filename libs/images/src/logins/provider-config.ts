import { accessSync, constants, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { durationMs, errorMessage, isObject, isStringList, type JsonObject, parseYaml } from '#machinery';
import { SettingsError } from '#process';

/** An entry of `providers` in the kubelet's CredentialProviderConfig. */
export interface ProviderConfig {
  readonly program: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly apiVersion: string;
  readonly matchImages: readonly string[];
  readonly defaultCacheMs: number;
}

const versions = ['v1', 'v1beta1', 'v1alpha1'];
const configVersions = versions.map((version) => `kubelet.config.k8s.io/${version}`);
const providerVersions = versions.map((version) => `credentialprovider.kubelet.k8s.io/${version}`);
const providerFields = ['name', 'apiVersion', 'matchImages', 'defaultCacheDuration', 'args', 'env'];

/**
 * Reads a CredentialProviderConfig, or the JSON and YAML files of a directory in the order of their names.
 * @throws SettingsError if it is invalid, or a provider is not in `binDirectory`
 */
export function readProviderConfig(path: string, binDirectory: string): ProviderConfig[] {
  let current = path;
  try {
    const files = statSync(path).isDirectory() ? configFilesIn(path) : [path];
    const providers: ProviderConfig[] = [];
    for (current of files) {
      for (const [index, entry] of entriesIn(readFileSync(current, 'utf8')).entries()) {
        const provider = providerOf(entry, `providers[${index}]`, binDirectory);
        if (providers.some(({ program }) => program === provider.program))
          throw new Error(`providers[${index}].name: another provider has this name`);
        providers.push(provider);
      }
    }
    if (providers.length === 0) throw new Error('at least one provider is required');
    return providers;
  } catch (error) {
    throw new SettingsError([`IMAGE_CREDENTIAL_PROVIDER_CONFIG: ${current}: ${errorMessage(error)}.`]);
  }
}

function configFilesIn(directory: string): string[] {
  const names = readdirSync(directory).filter((name) => /\.(json|ya?ml)$/.test(name));
  return names.sort().map((name) => join(directory, name));
}

function entriesIn(text: string): readonly unknown[] {
  const { value } = parseYaml(text);
  const { apiVersion, kind, providers = [], ...unknown } = isObject(value) ? value : ({} as JsonObject);
  if (kind !== 'CredentialProviderConfig' || !configVersions.includes(apiVersion as string))
    throw new Error(`it must be a CredentialProviderConfig of ${configVersions[0]}`);
  const [extra] = Object.keys(unknown);
  if (extra !== undefined) throw new Error(`unknown field ${extra}`);
  if (!Array.isArray(providers)) throw new Error('providers must be a list');
  return providers;
}

function providerOf(entry: unknown, place: string, binDirectory: string): ProviderConfig {
  if (!isObject(entry)) throw new Error(`${place} must be a map`);
  const invalid = (field: string, problem: string): Error => new Error(`${place}.${field} ${problem}`);
  const extra = Object.keys(entry).find((field) => !providerFields.includes(field));
  if (extra !== undefined)
    throw invalid(extra, extra === 'tokenAttributes' ? 'is not supported' : 'is an unknown field');
  const { name, apiVersion, matchImages, defaultCacheDuration } = entry;
  const args = entry['args'] ?? [];
  const env = entry['env'] ?? [];
  if (typeof name !== 'string' || /^\.{0,2}$|[/\\ ]/.test(name)) throw invalid('name', 'must be the name of a file');
  if (typeof apiVersion !== 'string' || !providerVersions.includes(apiVersion))
    throw invalid('apiVersion', `must be one of ${providerVersions.join(', ')}`);
  if (!isStringList(matchImages) || matchImages.length === 0 || matchImages.some((match) => /:\/\/|\s|^$/.test(match)))
    throw invalid('matchImages', 'must be a list of patterns without a scheme, like *.registry.example');
  const defaultCacheMs = typeof defaultCacheDuration === 'string' ? durationMs(defaultCacheDuration) : undefined;
  if (defaultCacheMs === undefined) throw invalid('defaultCacheDuration', 'must be a duration like 10m');
  if (!isStringList(args)) throw invalid('args', 'must be a list of texts');
  const variables = Array.isArray(env)
    ? env.map((one) => (isObject(one) ? [one['name'], one['value'] ?? ''] : 0))
    : [0];
  if (!variables.every(isStringList)) throw invalid('env', 'must be a list of entries with the texts name and value');
  const program = join(binDirectory, name);
  try {
    accessSync(program, constants.X_OK);
  } catch (error) {
    throw invalid('name', `must name a program in IMAGE_CREDENTIAL_PROVIDER_BIN_DIR (${errorMessage(error)})`);
  }
  const values = Object.fromEntries(variables as unknown as [string, string][]);
  return { program, args, env: values, apiVersion, matchImages, defaultCacheMs };
}
