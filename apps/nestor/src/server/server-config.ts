import { version } from '#cluster';
import { systemClock, UserError } from '#machinery';
import { SettingsError } from '#process';
import { StoreError } from '#store';
import { withInterruption } from '#terminal';
import { ClusterConfig, keys, readNamedFiles, readValues } from '../../../composition';
import {
  checkNewVirtualAddress,
  checkServerSettings,
  checkSupportedKeys,
  type ConfiguredCluster,
  type LocalServer,
  machineKeys,
  readLocalServer,
  rollingChange,
  type SettingsChange,
  undoChange,
  withClusterLock,
} from '../../../server';
import { restartedServers } from './restarted-servers';

interface ConfigOptions {
  readonly dataDir: string;
  /** In milliseconds. */
  readonly timeout: number;
}

/** A key with its new value. Null removes the key. */
type Assignment = readonly [path: string, text: string | null];

const source = 'the command line';
/** The keys that this command refuses, with the reasons. */
const fixedKeys: readonly (readonly [RegExp, string])[] = [
  [machineKeys, 'it describes one machine'],
  [/^port$/, 'workers and kubeconfigs would lose the API'],
  [/\.ENCRYPTION_PROVIDER_CONFIG$/, 'an undo could leave Secrets that no server can decrypt'],
];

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
  const local = await readLocalServer(dataDir);
  await withInterruption(async (signal) => {
    const undo = (): Promise<void> => undoChange(configuredCluster(local), restartOptions(timeout, signal));
    await withClusterLock(local, 'upgrade', undo).catch((error: unknown) => {
      // The change may have stopped the store, which has the lock.
      if (error instanceof UserError && error.cause instanceof StoreError) return undo();
      throw error;
    });
  });
  console.log('No server has an unfinished change.');
}

async function changeSettings(assignments: readonly Assignment[], { dataDir, timeout }: ConfigOptions): Promise<void> {
  const local = await readLocalServer(dataDir);
  const given = parseAssignments(assignments);
  checkSupportedKeys(given);
  await checkServerSettings(given, source);
  const paths = assignments.map(([path]) => path);
  const texts = Object.fromEntries(paths.map((path) => [path, given.values.get(path)?.text ?? null]));
  const cluster = configuredCluster(local, { texts, files: readNamedFiles(given.values) });
  if (given.options.virtualAddress !== local.config.options.virtualAddress) {
    // After an interrupted change, one of the servers may hold the address already.
    const states = await Promise.allSettled(cluster.servers.map((name) => cluster.isChanging(name)));
    if (!states.some((state) => state.status === 'fulfilled' && state.value))
      await checkNewVirtualAddress(given, local.self);
  }
  // An upgrade restarts servers too, so both take the same lock.
  await withInterruption((interrupted) =>
    withClusterLock(local, 'upgrade', (_, lost) =>
      rollingChange(cluster, restartOptions(timeout, AbortSignal.any([interrupted, lost]))),
    ),
  );
  console.log(`All servers have the new settings: ${paths.join(', ')}.`);
  if (paths.some((path) => /^(clusterDomain|dualStack|components\.node-agent\..*)$/.test(path)))
    console.log('Workers keep their settings; nestor node join --set changes them.');
  if (paths.includes('overlay'))
    console.log('The pods of each worker are cut off until you run its nestor node join again with the new --overlay.');
}

/** @returns settings that have only the given values. @throws UserError */
function parseAssignments(assignments: readonly Assignment[]): ClusterConfig {
  try {
    const values = assignments.flatMap(([path, text]) => {
      const data = path.split('.').reduceRight<unknown>((value, name) => ({ [name]: value }), text);
      const read = readValues(data, { directory: process.cwd(), sourceOf: () => source });
      if (!keys.has(path)) throw new UserError(`${path} is a section; nestor config lists its keys`);
      const [, reason] = fixedKeys.find(([pattern]) => pattern.test(path)) ?? [];
      if (reason === undefined) return [...read];
      throw new UserError(`this command does not change ${path}, because ${reason}; edit cluster.yaml instead`);
    });
    return new ClusterConfig(new Map(values));
  } catch (error) {
    throw error instanceof SettingsError ? new UserError(error.message, { cause: error }) : error;
  }
}

function restartOptions(timeoutMs: number, signal: AbortSignal) {
  return { version, timeoutMs, signal, clock: systemClock, say: console.log };
}

function configuredCluster(local: LocalServer, change?: SettingsChange): ConfiguredCluster {
  const servers = restartedServers(local);
  const { ask } = servers;
  return {
    ...servers,
    check: async (name) => {
      // A restart would otherwise upgrade the server, without a backup.
      const [running, installed] = await Promise.all([
        servers.health(name),
        ask<string>(name, 'upgrade/installed', {}, 60_000),
      ]);
      if (running.version !== version || installed !== version)
        throw new UserError(
          `it runs ${running.version}, has ${installed} installed, and this command is ${version}; run nestor upgrade first`,
        );
      await ask(name, 'settings/check', change, 60_000);
    },
    isChanging: (name) => ask(name, 'settings/changing'),
    apply: (name) => ask(name, 'settings/apply', change),
    undo: (name) => ask(name, 'settings/undo'),
    commit: (name) => ask(name, 'settings/commit'),
  };
}
