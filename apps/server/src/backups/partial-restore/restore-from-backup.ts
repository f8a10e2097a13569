import { existsSync } from 'node:fs';
import { addAbortSignal, Readable } from 'node:stream';
import { type AdministratorOptions } from '#cluster';
import { countOf, isDns1123Label, isDns1123Subdomain, terminalText, UserError } from '#machinery';
import { type PlanFlags } from '#plans';
import { type Dialog, withInterruption } from '#terminal';
import { backupAt, type LocationOptions, locationOptionsOf, readKey, withLocation } from '../open-location';
import { readBackup } from '../read-backup';
import { readLocalServer } from '../../machine/local-server';
import { parseClaim, validName } from '../../volumes/objects/claim-name';
import { type BackupReader } from './backup-contents';
import { type Part } from './plan';
import { restorePart } from './restore-part';

interface RestorePartOptions extends Omit<LocationOptions, 'location'>, AdministratorOptions, PlanFlags {
  readonly keyFile?: string;
  readonly namespace?: string;
  readonly claim?: string;
  readonly node?: string;
  readonly as?: string;
  readonly toNode?: string;
  readonly overwrite: boolean;
}

/** All that the message does not name has been restored, or would be after a dry run. */
export class PartialRestoreError extends UserError {}

/** `nestor server backup restore`: restores the namespace, claim or machine that the options name into the running cluster. */
export async function restoreFromBackup(dialog: Dialog, backup: string, options: RestorePartOptions): Promise<void> {
  const { say } = dialog;
  const part = parsePart(options);
  const server = await readLocalServer(options.dataDir);
  const { url, location, name } = backupAt(backup);
  if (!url.includes('://') && !existsSync(url))
    throw new UserError(
      `${url} does not exist on ${server.self.name}; nestor server backup list shows which server has written each backup`,
    );
  const key = await readKey(
    options.keyFile ?? (name.endsWith('.enc') ? server.config.options.backupKeyFile : undefined),
  );
  say(`Reading ${url}`);
  const { actions, problems } = await withInterruption((signal) =>
    withLocation({ ...locationOptionsOf(server), ...options, location, signal }, (opened) => {
      const read: BackupReader = (use) =>
        readBackup(opened, name, key, (archive) => use(addAbortSignal(signal, Readable.from(archive))));
      return restorePart(server, { ...options, part, read, signal, dialog });
    }),
  );
  if (problems.length > 0)
    throw new PartialRestoreError(`not everything can be restored:\n  ${problems.map(terminalText).join('\n  ')}`);
  const changes = actions.filter((action) => action !== 'keep' && action !== 'skip');
  if (!options.dryRun) say(`Restored ${countOf(changes.length, 'object')}.`);
}

function parsePart({ namespace, claim, node, as }: RestorePartOptions): Part {
  if (node !== undefined) {
    if ((namespace ?? claim) !== undefined)
      throw new UserError('--node cannot be combined with --namespace or --claim');
    if (as !== undefined)
      throw new UserError(`to restore the volumes onto another machine, use --to-node ${as} --overwrite`);
    return { node: validName(node, isDns1123Subdomain) };
  }
  if (claim !== undefined) {
    const original = parseClaim(claim, namespace ?? 'default');
    if (namespace !== undefined && original.namespace !== namespace)
      throw new UserError(`the claim ${claim} is not in the namespace ${namespace}; --as names the copy`);
    return { claim: original, as: parseClaim(as ?? claim, original.namespace) };
  }
  if (namespace === undefined)
    throw new UserError(
      'choose a part with --namespace, --claim or --node; nestor server restore restores a whole cluster',
    );
  return { namespace: validName(namespace, isDns1123Label), as: validName(as ?? namespace, isDns1123Label) };
}
