import { basename } from 'node:path';
import { json } from 'node:stream/consumers';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { type AdministratorOptions, asAdministrator } from '#cluster';
import { errorMessage, formatKey, formatTime, systemClock } from '#machinery';
import { PlanChangedError } from '#plans';
import { type Action, backupProblems, type Caller, type Progress } from '#servers-api';
import { type Dialog } from '#terminal';
import { ClusterBackups } from '../../backups/cluster-backups';
import { findClaim } from '../../volumes/objects/claims';
import { measureClaim } from '../../volumes/commands/migrate/measure';
import { VolumeCommands } from '../../volumes/commands/volume-commands';
import { PartialRestoreError, restoreFromBackup } from '../../backups/partial-restore/restore-from-backup';
import { confine } from './confine';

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
    note: (warning) => send({ warning }),
    // Nobody can answer here. The caller asks after a dry run, and sends the digest of the plan that was confirmed.
    confirm: () => Promise.resolve(false),
    offer: (planDigest, question, risks) => send({ planDigest, question, risks }),
  };
  send({});
  const heartbeat = setInterval(send, HEARTBEAT_MS, {});
  const cluster = { dataDir, onBehalfOf: request.user };
  const result = await perform(dialog, cluster, request).catch(describeFailure);
  if (!request.options.dryRun)
    await asAdministrator({ dataDir }, (client) => recordResult(client, request, result)).catch((error: unknown) =>
      dialog.note(`Note: cannot record the result in an event: ${errorMessage(error)}.`),
    );
  clearInterval(heartbeat);
  send(result);
}

function describeFailure(error: unknown): Progress {
  const failure = { error: errorMessage(error), isPartial: error instanceof PartialRestoreError };
  return error instanceof PlanChangedError ? { ...failure, changedPlan: error.changedPlan } : failure;
}

async function perform(dialog: Dialog, cluster: AdministratorOptions, request: Request): Promise<Progress> {
  const { type, name, options } = request;
  if (type === 'backups') return { done: true, backup: await new ClusterBackups(dialog, cluster.dataDir).create() };
  if (type === 'volumes/measure')
    return { done: true, neededBytes: await measureClaim(cluster, { namespace: request.namespace, name }) };
  if (type === 'backups/restore')
    await restoreFromBackup(dialog, name, { overwrite: false, ...options, ...cluster, yes: true });
  else {
    const own = request.isClusterWide ? options : await asAdministrator(cluster, (client) => confine(client, request));
    await new VolumeCommands(dialog, cluster).act(type, formatKey(request.namespace, name), { ...own, yes: true });
  }
  return { done: true };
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
