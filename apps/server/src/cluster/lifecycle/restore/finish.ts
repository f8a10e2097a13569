import { rm } from 'node:fs/promises';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { asAdministrator, readKnownServers, type Recovery, type ServerAddress, type ServerDirectory } from '#cluster';
import { ignoring, objectKey } from '#machinery';
import { type Dialog, shellWord } from '#terminal';
import { replicatedVolumes, volumePools } from '#volumes/replicated';
import { reportDamage } from '../../../backups/damage-report';
import { writeOrigin } from '../../../backups/restore-origin';
import { recordFile, type RestoreRecord } from '../../../backups/unfinished-restore';
import { readLocalServer } from '../../../machine/local-server';
import { connectToMembers } from '../../../machine/store-lock';
import { listReplicatedVolumes } from '../../../volumes/objects/list-objects';
import { isAwaited } from '../../membership/awaited-machines';
import { markSilent } from '../../membership/former-servers';
import { awaitedSinceAnnotation, restoredServerAnnotation } from '../../membership/protocol';
import { joinCommand } from '../setup/join-command';
import { applyTakeOver } from '../take-over/apply';
import { collectTakeOver } from '../take-over/collect';
import { describeTakeOver } from '../take-over/plan';
import { releasePods } from '../take-over/release-pods';
import { adviseOnWebhooks } from '../take-over/webhooks';

/** The replicas of these publish an EndpointSlice, with a Lease of the same name. */
const announcers = 'endpointslice.kubernetes.io/managed-by in (dns.nestor,metrics.nestor,ingress.nestor)';

/** Completes a restore once the API server is up. Each step is idempotent, so a killed restore can run this again. */
export async function finishRestore(dialog: Dialog, directory: ServerDirectory, record: RestoreRecord): Promise<void> {
  const server = await readLocalServer(directory.root);
  const restore = server.self.recoveries![0]!;
  // Servers may have joined while a killed restore waited for its repetition.
  const servers = readKnownServers(directory, server.self);
  if (record.origin !== undefined) {
    const store = await connectToMembers(server, servers);
    try {
      await writeOrigin(store, server, record.origin);
      if (record.damage !== undefined) await reportDamage(store, server, record.url, record.damage);
    } finally {
      await store.close();
    }
  }
  const awaited = await asAdministrator({ dataDir: directory.root }, async (client) => {
    const names = await markAwaited(client, record, servers, restore);
    await forgetRetainedVolumes(client, restore.time);
    await forgetEndpoints(client, restore.time);
    if (!record.isAlone) return releasePods(client, names).then(() => names);
    const facts = await collectTakeOver(directory, client);
    if (facts.lost.length > 0) await applyTakeOver(dialog, directory, client, describeTakeOver(facts), facts);
    return [];
  }).catch(adviseOnWebhooks);
  for (const gap of record.gaps) dialog.note(`Note: the backup ${gap}.`);
  // The laptop moves its own context.
  const kubeconfigs = dialog.ssh === undefined ? 'kubeconfigs' : "other users' kubeconfigs";
  const lastSteps = `\nPoint your DNS names and ${kubeconfigs} at ${server.self.address}, run nestor status, and take a new backup.\n`;
  const advice = awaited.length === 0 ? lastSteps : await adviseOn(dialog, directory, record, awaited);
  const access = dialog.ssh === undefined ? `\nkubectl:  export KUBECONFIG=${directory.kubeconfig}` : '';
  dialog.say(`The server ${record.name} is ready.\n${advice}${access}`);
  await rm(recordFile(directory));
}

async function adviseOn(
  { ssh }: Dialog,
  directory: ServerDirectory,
  { others }: RestoreRecord,
  awaited: readonly string[],
): Promise<string> {
  if (ssh !== undefined) return adviseOverSsh(shellWord(ssh.destination), others, awaited);
  const command = await joinCommand(directory);
  const joins = others.map((name) => `  ${command} --node-name ${name}\n`).join('');
  return [
    joins &&
      `\nThe other servers get their volumes when they join under their old names. Run one line on each empty machine:\n\n${joins}\n`,
    ...awaited
      .filter((name) => !others.includes(name))
      .map(
        (name) =>
          `The worker ${name} gets its volumes with the command of nestor token create, and --node-name ${name}.\n`,
      ),
    `To run everything here instead, as restore --alone does:  sudo nestor server take-over\n`,
  ].join('');
}

function adviseOverSsh(destination: string, servers: readonly string[], awaited: readonly string[]): string {
  const joins = awaited.map((name) => {
    const command = servers.includes(name) ? 'server join' : 'node join';
    return `  nestor ${command} --via ${destination} --node-name ${name} --ssh <machine>\n`;
  });
  return [
    '\nThe other machines get their volumes when they join under their old names. Run one line for each empty machine:\n\n',
    ...joins,
    `\nTo run everything here instead, as restore --alone does:  nestor server take-over --ssh ${destination}\n`,
  ].join('');
}

/** @returns the names of the Nodes that no machine has taken yet */
async function markAwaited(
  client: ObjectClient,
  { others }: RestoreRecord,
  servers: readonly ServerAddress[],
  restore: Recovery,
): Promise<string[]> {
  const names: string[] = [];
  for (const node of (await client.list(resources.nodes)).items) {
    const key = objectKey(node);
    if (servers.some(({ name }) => name === key.name)) continue;
    const wasServer = others.includes(key.name);
    const annotations = {
      [awaitedSinceAnnotation]: restore.time,
      ...(wasServer && { [restoredServerAnnotation]: 'true' }),
    };
    const marked = await ignoring(
      client.patch(resources.nodes, key, 'merge', { metadata: { annotations } }),
      'NotFound',
    );
    if (wasServer) await ignoring(client.delete(volumePools, key), 'NotFound');
    await markSilent(client, node, restore);
    if (marked !== undefined && isAwaited(marked, servers)) names.push(key.name);
  }
  return names;
}

/** Until their Leases expired, most DNS queries would go to the lost machines. A replica that runs publishes its slice again. */
async function forgetEndpoints(client: ObjectClient, restoredAt: string): Promise<void> {
  const { items } = await client.list(resources.endpointSlices, {
    namespace: 'kube-system',
    labelSelector: announcers,
  });
  for (const key of items.map(objectKey)) {
    const lease = await ignoring(client.get(resources.leases, key), 'NotFound');
    if (Date.parse(lease?.spec?.renewTime ?? '') >= Date.parse(restoredAt)) continue;
    await ignoring(client.delete(resources.leases, key), 'NotFound');
    await ignoring(client.delete(resources.endpointSlices, key), 'NotFound');
  }
}

/**
 * A backup has only the data of volumes with a PersistentVolume. The objects of the others, such as those of deleted claims, would be
 * reported as lost data for ever. Without its finalizer, an object's deletion deletes nothing on any disk.
 */
async function forgetRetainedVolumes(client: ObjectClient, restoredAt: string): Promise<void> {
  const volumes = await listReplicatedVolumes(client, true);
  if (volumes.length === 0) return;
  const saved = new Set((await client.list(resources.persistentVolumes)).items.map(({ metadata }) => metadata?.name));
  for (const { metadata } of volumes) {
    if (saved.has(metadata.name) || Date.parse(metadata.creationTimestamp ?? '') >= Date.parse(restoredAt)) continue;
    const key = { namespace: '', name: metadata.name };
    await ignoring(client.patch(replicatedVolumes, key, 'merge', { metadata: { finalizers: null } }), 'NotFound');
    await ignoring(client.delete(replicatedVolumes, key), 'NotFound');
  }
}
