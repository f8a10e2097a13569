import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { errorMessage } from '#machinery';
import { ignoreMissing } from '#host';

/** The configuration of one plugin. Other fields are the plugin's own. */
export interface PluginConfig {
  readonly type: string;
  /** Of the plugin `bridge`: the name of its interface. */
  readonly bridge?: string;
  /** What the plugin wants to be told about each pod, such as `portMappings`. */
  readonly capabilities?: Readonly<Record<string, boolean>>;
}

/** A CNI network configuration list: its plugins run one after the other, each with the result of the previous one. */
export interface NetworkList {
  readonly name: string;
  readonly cniVersion: string;
  readonly plugins: readonly PluginConfig[];
}

const extensions = new Set(['.conf', '.conflist', '.json']);

/** The versions of the CNI specification that this runtime implements, oldest first. */
const versions = ['0.1.0', '0.2.0', '0.3.0', '0.3.1', '0.4.0', '1.0.0', '1.1.0'];

/**
 * Reads the configurations of a directory in the order of file names, like containerd.
 * @throws Error that names the file when it comes to an invalid one
 */
export async function* readNetworkLists(directory: string): AsyncGenerator<{ file: string; list: NetworkList }> {
  const names = (await readdir(directory).catch(ignoreMissing)) ?? [];
  for (const name of names.filter((one) => extensions.has(path.extname(one))).sort()) {
    const file = path.join(directory, name);
    try {
      yield { file, list: parseNetworkList(await readFile(file, 'utf8')) };
    } catch (error) {
      throw new Error(`invalid CNI configuration ${file}: ${errorMessage(error)}`, { cause: error });
    }
  }
}

/** The container engine that keeps a network for its own containers in the same directory. Undefined if it is meant for pods. */
export function engineOf({ name, plugins }: NetworkList): string | undefined {
  const hasBridge = (pattern: RegExp): boolean => plugins.some(({ bridge }) => pattern.test(bridge ?? ''));
  if (name === 'podman' || hasBridge(/^cni-podman\d+$/)) return 'Podman';
  return hasBridge(/^nerdctl\d+$/) ? 'nerdctl' : undefined;
}

/** Whether DEL gets the result of ADD, which it does since 0.4.0. */
export function passesResultToDelete({ cniVersion }: NetworkList): boolean {
  return !/^0\.[0-3]\./.test(cniVersion);
}

/** Parses a configuration list, or the configuration of a single plugin. */
export function parseNetworkList(text: string): NetworkList {
  const content = JSON.parse(text) as Partial<NetworkList & PluginConfig & { cniVersions: unknown }> | null;
  if (typeof content !== 'object' || content === null) throw new Error('not a JSON object');
  const { name, cniVersion = '0.1.0', cniVersions = [], plugins = [content as PluginConfig] } = content;
  if (typeof name !== 'string' || name === '') throw new Error('"name" is missing');
  if (typeof cniVersion !== 'string') throw new Error('"cniVersion" is not a string');
  if (!Array.isArray(cniVersions)) throw new Error('"cniVersions" is not a list');
  if (!Array.isArray(plugins) || plugins.length === 0) throw new Error('"plugins" is empty');
  for (const plugin of plugins as readonly Partial<PluginConfig>[]) {
    // The type is the plugin's file name.
    if (typeof plugin?.type !== 'string' || !/^[^/\s]+$/.test(plugin.type) || plugin.type.startsWith('.'))
      throw new Error('a plugin has no valid "type"');
  }
  const newest = versions.findLast((version) => version === cniVersion || cniVersions.includes(version));
  return { name, cniVersion: newest ?? cniVersion, plugins };
}
