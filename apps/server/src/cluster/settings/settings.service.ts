import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Injectable } from '@nestjs/common';
import { asAdministrator } from '#cluster';
import { createProblem, machineRef } from '#diagnosis';
import { makePrivateDirectory, readPrivateFile, writeFileAtomically } from '#host';
import { errorMessage, ignoring, UserError } from '#machinery';
import { SettingsError } from '#process';
import { type RetentionReport, type SettingsChange, type SettingTexts } from '#servers-api/operations';
import { volumePools } from '#volumes/replicated';
import {
  checkConfig,
  ClusterConfig,
  keys,
  listServerUses,
  readConfigFile,
  readNamedFiles,
  type Values,
} from '../../../../composition';
import { locationOptionsOf } from '../../backups/open-location';
import { tryLocation } from '../../backups/try-location';
import { reserveDomain } from '../../machine/dashboard/domain-objects';
import { LocalServer, readLocalServer } from '../../machine/local-server';
import { HostCheck } from '../../machine/host-check';
import { describeFailure, type ModuleStatus } from '../../machine/module-status';
import { checkOverlay } from '../../machine/overlay-checks';
import { checkIngressPorts } from '../../machine/port-checks';
import { hasExternalDatabase } from '../../machine/processes/optional-services';
import { checkVirtualAddress } from '../../machine/virtual-address/address-checks';
import { checkPool, hasPool, removePool } from '../../volumes/pool/pool-files';
import { checkBackupFormat, checkServerSettings } from './check-settings';
import { selectPublicValues, type SettingsDetails } from './differences';
import { pickRetentions, retentions } from './retentions';

const digest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 12);

/** Edits this server's `cluster.yaml`. It needs neither the store nor the API, which a wrong setting may have stopped. */
@Injectable()
export class SettingsService {
  /** Has the earlier values from `apply` until `commit`. */
  private readonly undoFile: string;

  constructor(private readonly local: LocalServer) {
    this.undoFile = join(local.directory.server, 'settings-undo.json');
  }

  async status(): Promise<ModuleStatus> {
    const machine = this.local.self.name;
    try {
      const { values } = (await readLocalServer(this.local.directory.root)).config;
      const files = readNamedFiles(values);
      const digests = [...values]
        .filter(([, { key, text }]) => text !== key.setting.default)
        .map(([path, { text }]) => [path, digest(files[path] ?? text)] as const);
      const details: SettingsDetails = {
        digests: Object.fromEntries(digests),
        publicValues: selectPublicValues(values),
        isChanging: this.isChanging(),
      };
      const pending = details.isChanging ? '' : this.pendingKeys().join(', ');
      const problems = pending
        ? [
            createProblem(
              'settings-need-restart',
              machineRef(machine),
              { machine, keys: pending },
              { severity: 'warning' },
            ),
          ]
        : [];
      return { lines: [], problems, details };
    } catch (error) {
      return { lines: [], problems: describeFailure('settings-invalid', machine, errorMessage(error)) };
    }
  }

  isChanging(): boolean {
    return existsSync(this.undoFile);
  }

  async reportRetentions(): Promise<RetentionReport> {
    const textsOf = (values: Values): SettingTexts =>
      pickRetentions(Object.fromEntries([...values].map(([path, { text }]) => [path, text])));
    const saved = textsOf(readConfigFile(this.local.directory).values);
    // Backups read the file each time.
    const ofBackups = Object.keys(retentions).filter((path) => path.startsWith('backup'));
    const running = {
      ...textsOf(this.local.config.values),
      ...Object.fromEntries(ofBackups.map((path) => [path, saved[path] ?? null])),
    };
    const earlier = await this.readEarlierValues();
    return { saved, running, earlier: earlier && pickRetentions(earlier) };
  }

  /** The keys whose values in the file take effect only after a restart. Backups read the file each time. */
  pendingKeys(): string[] {
    const [running, saved] = [this.local.config.values, readConfigFile(this.local.directory).values];
    const differing = [...keys.values()].filter(
      ({ path, setting }) =>
        (running.get(path)?.text ?? setting.default) !== (saved.get(path)?.text ?? setting.default),
    );
    return differing.map(({ path }) => path).filter((path) => !path.startsWith('backup'));
  }

  /**
   * Changes nothing.
   * @throws UserError if this server could not run with the change
   */
  async check(change: SettingsChange): Promise<void> {
    const { directory, self } = this.local;
    const drafts = join(directory.settingFiles, 'drafts');
    try {
      const config = new ClusterConfig(withTexts(readConfigFile(directory).values, await copyFiles(change, drafts)));
      await checkConfig(config, directory);
      await checkServerSettings(config, 'the new settings');
      checkBackupFormat(config);
      checkOverlay(config);
      const [host, used] = [new HostCheck(directory.root), listServerUses(this.local.config, self.runtime)];
      await host.require(listServerUses(config, self.runtime).filter((use) => !used.includes(use)));
      host.conclude();
      await checkIngressPorts(this.local.config, config);
      if ('replicatedVolumes' in change.texts) await checkPool(directory, config.options.replicatedVolumes);
      if ('virtualAddress' in change.texts) checkVirtualAddress(config, self);
      if (change.texts['dashboardDomain']) await this.checkNewDomain(config, change.texts['dashboardDomain']);
      // A location that is down must not prevent a change of the schedule or the retention.
      if (Object.keys(change.texts).some((path) => /^backup(Location|KeyFile|S3|Ssh)/.test(path)))
        await tryLocation(locationOptionsOf({ directory, config }));
    } catch (error) {
      throw error instanceof SettingsError ? new UserError(error.message, { cause: error }) : error;
    } finally {
      await rm(drafts, { recursive: true, force: true });
    }
  }

  async apply(change: SettingsChange): Promise<void> {
    if (this.isChanging()) throw new UserError('an earlier change has not finished; run nestor server config undo');
    const { values } = readConfigFile(this.local.directory);
    // Refuses an unknown key before anything is written. In the undo file, such a key would make every undo fail.
    withTexts(values, change.texts);
    const earlier = Object.keys(change.texts).map((path) => [path, values.get(path)?.text ?? null]);
    await writeFileAtomically(this.undoFile, JSON.stringify(Object.fromEntries(earlier)));
    await this.write(await copyFiles(change, this.local.directory.settingFiles));
  }

  /**
   * Puts the earlier values back, and keeps other edits of the file. It can be repeated until `commit`.
   * @param except keys that keep their present value
   */
  async undo(except: readonly string[]): Promise<void> {
    const earlier = Object.entries((await this.readEarlierValues()) ?? {});
    await this.write(Object.fromEntries(earlier.filter(([path]) => !except.includes(path))));
  }

  async commit(): Promise<void> {
    const { directory, config, self } = this.local;
    await rm(this.undoFile, { force: true });
    if (config.options.replicatedVolumes !== undefined || !hasPool(directory)) return;
    // The pool has been turned off. The check refuses if it has got a volume meanwhile.
    await checkPool(directory, undefined);
    await asAdministrator({ dataDir: directory.root }, (client) =>
      ignoring(client.delete(volumePools, { namespace: '', name: self.name }), 'NotFound'),
    );
    await removePool(directory);
  }

  /** Undefined if there is no unfinished change. */
  private async readEarlierValues(): Promise<SettingTexts | undefined> {
    const text = await readPrivateFile(this.undoFile);
    return text === undefined ? undefined : (JSON.parse(text) as SettingTexts);
  }

  private async checkNewDomain(config: ClusterConfig, domain: string): Promise<void> {
    try {
      await asAdministrator({ dataDir: this.local.directory.root }, (client) => reserveDomain(client, domain, true));
      if (!hasExternalDatabase(config, 'dashboard'))
        await (await import('#postgres')).findPrograms(undefined, undefined);
    } catch (cause) {
      throw new UserError(`the dashboard cannot run at ${domain}: ${errorMessage(cause)}`, { cause });
    }
  }

  private async write(texts: SettingTexts): Promise<void> {
    const file = readConfigFile(this.local.directory);
    const text = file.withValues(withTexts(file.values, texts));
    if (text !== file.text) await writeFileAtomically(this.local.directory.configFile, text);
  }
}

function withTexts(values: Values, texts: SettingTexts): Values {
  const changed = new Map(values);
  for (const [path, text] of Object.entries(texts)) {
    const key = keys.get(path);
    if (key === undefined) throw new UserError(`this server's version has no key ${path}; run nestor upgrade first`);
    if (text === null) changed.delete(path);
    else changed.set(path, { key, text, source: 'the new settings' });
  }
  return changed;
}

/**
 * Copies are named after their content, so an undo finds the earlier file unchanged.
 * @returns the texts with the paths of the copies
 */
async function copyFiles({ texts, files }: SettingsChange, folder: string): Promise<SettingTexts> {
  const copies: Record<string, string> = {};
  for (const [path, content] of Object.entries(files).filter(([key]) => keys.has(key))) {
    copies[path] = join(folder, `${path}-${digest(content)}`);
    await makePrivateDirectory(folder);
    await writeFileAtomically(copies[path], Buffer.from(content, 'base64').toString());
  }
  return { ...texts, ...copies };
}
