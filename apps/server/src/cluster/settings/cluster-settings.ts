import { asAdministrator, operate, readKnownServers, storeAddressOf, version } from '#cluster';
import { errorMessage, systemClock, UserError } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { SettingsError } from '#process';
import { operations, type SettingsChange, type SettingTexts } from '#servers-api/operations';
import { StoreError } from '#store';
import { type Dialog, withInterruption } from '#terminal';
import { ClusterConfig, keys, readNamedFiles, readValues } from '../../../../composition';
import { type LocalServer, readLocalServer } from '../../machine/local-server';
import { quotaKey } from '../../machine/processes/server-status';
import { lockHolder, withClusterLock } from '../../machine/store-lock';
import { UnknownRequestError } from '../../machine/supervisor-client';
import { restartedServers } from '../upgrade/restarted-servers';
import { collectProblems, type RestartOptions, waitUntilHealthy } from '../upgrade/rolling-restart';
import { waitForRunningBackup } from '../upgrade/running-backup';
import { checkNewVirtualAddress } from '../../machine/virtual-address/address-checks';
import { listRetainedVolumes } from '../../volumes/unclaimed/retained-volumes';
import { checkServerSettings, checkSupportedKeys } from './check-settings';
import { fixedKeys } from './differences';
import { findLowerings, planSettingsChange, planSettingsUndo, type ServerRetentions, type SettingsFacts } from './plan';
import { isRetention, volumeRetentionKey } from './retentions';
import { type ConfiguredCluster, rollingChange, undoChange, waitForRestart } from './rolling-change';

/** A key with its new value. Null removes the key. */
type Assignment = readonly [path: string, text: string | null];

const source = 'the command line';

/** Changes `cluster.yaml` on all servers, and restarts one at a time. */
export class ClusterSettings {
  /** @param timeoutMs how long each server may take to become healthy */
  constructor(
    private readonly dialog: Dialog,
    private readonly dataDir: string,
    private readonly timeoutMs: number,
  ) {}

  /** Validates the values before it changes a server, and undoes them if a server does not become healthy. */
  async change(assignments: readonly Assignment[], flags: PlanFlags): Promise<void> {
    const local = await readLocalServer(this.dataDir);
    const given = parseAssignments(assignments);
    checkSupportedKeys(given);
    const paths = assignments.map(([path]) => path);
    // Some settings need these two, which may be set already. Other saved values must not keep a change from correcting them.
    const needed = paths.includes('dashboardDomain') ? ['ingress', 'acmeEmail'] : ['ingress'];
    const saved = [...local.config.values].filter(([path]) => needed.includes(path));
    await checkServerSettings(new ClusterConfig(new Map([...saved, ...given.values])), source);
    const texts = Object.fromEntries(paths.map((path) => [path, given.values.get(path)?.text ?? null]));
    const cluster = configuredCluster(local, { texts, files: readNamedFiles(given.values) });
    if (given.options.virtualAddress !== local.config.options.virtualAddress) {
      // After an interrupted change, one of the servers may hold the address already.
      const states = await Promise.allSettled(cluster.servers.map((name) => cluster.isChanging(name)));
      if (!states.some((state) => state.status === 'fulfilled' && state.value))
        await checkNewVirtualAddress(given, local.self);
    }
    // The plan needs the retentions of a server that a killed command has left in the middle of its restart.
    await withInterruption((signal) => waitForRestart(cluster, this.restartOptions(signal)));
    await runPlan(this.dialog, flags, {
      collect: () => this.collect(local, texts),
      plan: planSettingsChange,
      apply: async () => {
        await this.apply(local, cluster, paths);
        this.dialog.say(describeOutcome(paths));
      },
      isQuiet: ({ question }) => question === undefined,
    });
  }

  private async collect(local: LocalServer, texts: SettingTexts): Promise<SettingsFacts> {
    const { servers: names, ask } = restartedServers(local);
    const servers = await Promise.all(
      names.map((name) =>
        ask(name, operations.settings.retentions, {}).then(
          (report): ServerRetentions => ({ name, report }),
          (error: unknown): ServerRetentions => ({
            name,
            failure:
              error instanceof UnknownRequestError
                ? 'it runs an earlier version; run nestor upgrade first'
                : errorMessage(error),
          }),
        ),
      ),
    );
    const facts = { servers, texts };
    if (!findLowerings(facts).some(({ path }) => path === volumeRetentionKey)) return facts;
    try {
      return { ...facts, retained: await asAdministrator({ dataDir: this.dataDir }, listRetainedVolumes) };
    } catch (error) {
      // An undo must work while the API is down.
      this.dialog.note(`Note: the plan cannot name the deleted claims: ${errorMessage(error)}`);
      return facts;
    }
  }

  private async apply(local: LocalServer, cluster: ConfiguredCluster, paths: readonly string[]): Promise<void> {
    if (paths.join() === quotaKey && (await isStoreFull(local)))
      return withInterruption((signal) => this.raiseQuota(local, cluster, signal));
    // An upgrade restarts servers too, so both take the same lock.
    await withInterruption((interrupted) =>
      withClusterLock(local, 'upgrade', async (store, lost) => {
        const options = this.restartOptions(AbortSignal.any([interrupted, lost]));
        await waitForRunningBackup(() => lockHolder(store, local, 'backup'), options);
        await rollingChange(cluster, options);
      }),
    );
  }

  /** Undoes a change that was interrupted. */
  async undo(flags: PlanFlags): Promise<void> {
    const local = await readLocalServer(this.dataDir);
    await runPlan(this.dialog, flags, {
      collect: () => this.collect(local, {}),
      plan: planSettingsUndo,
      apply: async () => {
        await this.applyUndo(local);
        this.dialog.say('No server has an unfinished change.');
      },
      isQuiet: ({ question }) => question === undefined,
    });
  }

  private async applyUndo(local: LocalServer): Promise<void> {
    await withInterruption(async (signal) => {
      const undo = (): Promise<void> => undoChange(configuredCluster(local), this.restartOptions(signal));
      await withClusterLock(local, 'upgrade', undo).catch((error: unknown) => {
        // The change may have stopped the store, which has the lock.
        if (error instanceof UserError && error.cause instanceof StoreError) return undo();
        throw error;
      });
    });
  }

  /**
   * A full store can hold no lock, and its controllers cannot become ready. So this takes no lock, and waits only for each store member.
   * An upgrade needs the lock, and a server refuses a second change, so nothing else restarts servers meanwhile.
   */
  private async raiseQuota(local: LocalServer, cluster: ConfiguredCluster, signal: AbortSignal): Promise<void> {
    const options = this.restartOptions(signal);
    const { checkMember } = restartedServers(local);
    await rollingChange({ ...cluster, health: checkMember }, options);
    options.say('Waiting until the store accepts writes');
    const findProblems = () => collectProblems(cluster.servers, async (name) => (await cluster.health(name)).problems);
    await waitUntilHealthy(findProblems, 0, options);
  }

  private restartOptions(signal: AbortSignal): RestartOptions {
    return { version, timeoutMs: this.timeoutMs, signal, clock: systemClock, say: this.dialog.say };
  }
}

/**
 * @returns settings that have only the given values
 * @throws UserError
 */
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

function describeOutcome(paths: readonly string[]): string {
  const lines = [`All servers have the new settings: ${paths.join(', ')}.`];
  if (paths.some((path) => /^(clusterDomain|dualStack|components\.node-agent\..*)$/.test(path)))
    lines.push('Workers keep their settings; nestor node join --set changes them.');
  if (paths.includes('overlay'))
    lines.push('The pods of each worker are cut off until you run its nestor node join again with the new --overlay.');
  return lines.join('\n');
}

async function isStoreFull({ directory, self }: LocalServer): Promise<boolean> {
  const { errors } = await operate(storeAddressOf(directory, readKnownServers(directory, self)), (member) =>
    member.status(),
  );
  return errors.some((error) => error.includes('alarm:NOSPACE'));
}

function configuredCluster(local: LocalServer, change: SettingsChange = { texts: {}, files: {} }): ConfiguredCluster {
  const servers = restartedServers(local);
  const { ask } = servers;
  return {
    ...servers,
    check: async (name) => {
      // A restart would otherwise upgrade the server, without a backup.
      const [running, installed] = await Promise.all([
        servers.health(name),
        ask(name, operations.upgrade.installed, {}, 60_000),
      ]);
      if (running.version !== version || installed !== version)
        throw new UserError(
          `it runs ${running.version}, has ${installed} installed, and this command is ${version}; run nestor upgrade first`,
        );
      await ask(name, operations.settings.check, change, 60_000);
    },
    isChanging: (name) => ask(name, operations.settings.changing, {}),
    apply: (name) => ask(name, operations.settings.apply, change),
    undo: (name, keepsRetentions) =>
      ask(name, operations.settings.undo, {
        except: keepsRetentions ? Object.keys(change.texts).filter(isRetention) : [],
      }),
    commit: (name) => ask(name, operations.settings.commit, {}),
  };
}
