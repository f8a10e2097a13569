import { basename } from 'node:path';
import { json } from 'node:stream/consumers';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { type AdministratorOptions, asAdministrator } from '#cluster';
import { errorMessage, formatKey, formatTime, systemClock, UserError } from '#machinery';
import { type Action, type ActionOptions, type Caller, type Progress } from '#servers-api';
import { type Dialog } from '#terminal';
import { backupProblems } from '../../backups/backup-catalog';
import { ClusterBackups } from '../../backups/cluster-backups';
import { findClaim, findVolume } from '../../volumes/objects/claims';
import { VolumeCommands } from '../../volumes/commands/volume-commands';
import { PartialRestoreError, restoreFromBackup } from '../../backups/partial-restore/restore-from-backup';
import { readClaimFacts } from '../../volumes/unclaimed/read-claim-facts';
import { findUnclaimedData } from '../../volumes/unclaimed/unclaimed-data';
import { isOwnData } from './views';

type Request = Action & Caller;

/** Proxies close connections that are silent for a minute. */
const HEARTBEAT_MS = 10_000;
const MAX_EVENT_LENGTH = 1024;

/** The child process of `ActionsService`. Reads the request from standard input, and writes its progress to standard output. */
export async function runAction({ dataDir }: AdministratorOptions): Promise<void> {
  const request = (await json(process.stdin)) as Request;
  // The action goes on without the supervisor, and its event has the result.
  process.stdout.on('error', () => undefined);
  const send = (progress: Progress): void => void process.stdout.write(`${JSON.stringify(progress)}\n`);
  const dialog: Dialog = {
    say: (text) => send({ text }),
    warn: (warning) => send({ warning }),
    // The caller has asked the user, after a dry run.
    confirm: () => Promise.resolve(true),
  };
  send({});
  const heartbeat = setInterval(send, HEARTBEAT_MS, {});
  const cluster = { dataDir, onBehalfOf: request.user };
  const result = await perform(dialog, cluster, request).catch((error: unknown) => ({
    error: errorMessage(error),
    isPartial: error instanceof PartialRestoreError,
  }));
  if (!request.options.dryRun)
    await asAdministrator({ dataDir }, (client) => recordResult(client, request, result)).catch((error: unknown) =>
      dialog.warn(`Note: cannot record the result in an event: ${errorMessage(error)}.`),
    );
  clearInterval(heartbeat);
  send(result);
}

async function perform(dialog: Dialog, cluster: AdministratorOptions, request: Request): Promise<Progress> {
  const { type, name, options } = request;
  if (type === 'backups') return { done: true, backup: await new ClusterBackups(dialog, cluster.dataDir).create() };
  if (type === 'backups/restore')
    await restoreFromBackup(dialog, name, { overwrite: false, dryRun: false, ...options, ...cluster });
  else {
    const own = request.isClusterWide ? options : await asAdministrator(cluster, (client) => confine(client, request));
    await new VolumeCommands(dialog, cluster).act(type, formatKey(request.namespace, name), own);
  }
  return { done: true };
}

/** The action runs with all rights. Returns options with which it can reach only the data of the caller's namespace, or throws. */
async function confine(client: ObjectClient, { type, namespace, name, options }: Request): Promise<ActionOptions> {
  // The commands take the name of a released volume in place of a claim.
  if (await findVolume(client, name)) throw new UserError(`${name} is a volume; name its claim`);
  if (type !== 'volumes/undelete') return options;
  const { metadata } = await client.get(resources.namespaces, { namespace: '', name: namespace });
  const scope = { namespace, since: Date.parse(metadata?.creationTimestamp ?? '') };
  const claim = formatKey(namespace, name);
  const volumes = findUnclaimedData(await readClaimFacts(client))
    .filter(
      (data) => isOwnData(data, scope) && (options.volume ? data.volume === options.volume : data.claim === claim),
    )
    .map(({ volume }) => volume);
  if (volumes.length === 1) return { ...options, volume: volumes[0] };
  if (volumes.length === 0)
    throw new UserError(`no data of a deleted claim ${claim} is retained; see nestor volume list`);
  throw new UserError(`several deleted claims had the name ${claim}; choose with --volume: ${volumes.join(', ')}`);
}

async function recordResult(client: ObjectClient, request: Request, { error, backup }: Progress): Promise<void> {
  const { user, type, namespace, name } = request;
  const failure = error ?? (backup && backupProblems(backup).join('; '));
  const { uid } = (namespace && (await findClaim(client, { namespace, name }))?.metadata) || {};
  const involvedObject = namespace
    ? { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid }
    : { kind: 'ServerAction', namespace: 'kube-system', name: backup?.name ?? (basename(name) || 'backup') };
  const action = type.split('/')[1] ?? 'backup';
  const time = formatTime(systemClock.now());
  await client.create(resources.events, {
    metadata: { namespace: involvedObject.namespace, generateName: `${action}-` },
    involvedObject,
    source: { component: 'nestor-server' },
    type: failure ? 'Warning' : 'Normal',
    reason: failure ? 'ActionFailed' : 'ActionSucceeded',
    message: `${action} by ${user} ${failure ? `failed: ${failure}` : 'succeeded'}`.slice(0, MAX_EVENT_LENGTH),
    firstTimestamp: time,
    lastTimestamp: time,
    count: 1,
  });
}
