import { type ObjectClient } from '#client';
import { type ServerDirectory, someOf } from '#cluster';
import { errorMessage } from '#machinery';
import { UserError } from '#terminal';
import { isPrimaryLost } from '#volumes/replicated';
import { listReplicatedVolumes, readReadiness, readRecords, waitUntil } from '../../../server';

const advice = 'or add --delete-volumes to lose that data';

/** For a server that leaves without asking the cluster, which alone knows whether other copies exist. @throws UserError */
export async function checkPoolIsEmpty(directory: ServerDirectory): Promise<void> {
  const records = await readRecords(directory).catch((cause: unknown) => {
    throw new UserError(`cannot read the pool of replicated volumes: ${errorMessage(cause)}. Repair it, ${advice}`, {
      cause,
    });
  });
  const names = Object.keys(records);
  if (names.length > 0)
    throw new UserError(
      `this server has copies of the replicated volumes ${someOf(names)}. Leave without --force to move them, ${advice}`,
    );
}

/** Before the drain: refuses if the pool has data that a move would not save. @throws UserError */
export async function checkPoolCanMove(client: ObjectClient, directory: ServerDirectory, self: string): Promise<void> {
  const [volumes, isReady] = await Promise.all([listReplicatedVolumes(client, true), readReadiness(client)]);
  const commands: string[] = [];
  for (const [name, { kept }] of Object.entries(await readRecords(directory))) {
    const volume = volumes.find(({ metadata }) => metadata.name === name);
    if (volume === undefined)
      throw new UserError(
        `${self} has the volume ${name}, which the cluster does not know. See nestor status, ${advice}`,
      );
    const { claim, primary, standbys, isDeleted } = volume.spec;
    if (isDeleted) continue;
    commands.push(...kept.map((snapshot) => `\n  nestor volume delete-snapshot ${claim} ${snapshot}`));
    if (primary === self ? !standbys.some(isReady) : isPrimaryLost(volume, isReady))
      throw new UserError(`${self} may have the only copy of ${claim}. See nestor volume list, ${advice}`);
  }
  if (commands.length > 0)
    throw new UserError(
      `${self} has snapshots that failovers have kept. Save what you need with nestor volume restore. Then delete them, ${advice}:${commands.join('')}`,
    );
}

/** After the drain: the controller moves all volumes away from a cordoned node. @throws UserError */
export function waitForVolumes(
  client: ObjectClient,
  self: string,
  limitMs: number,
  signal: AbortSignal,
): Promise<void> {
  return waitUntil(limitMs, async () => {
    signal.throwIfAborted();
    const left = (await listReplicatedVolumes(client)).filter(
      ({ spec: { primary, generation, standbys }, status: { copies } }) =>
        primary === self ? standbys.length > 0 : (copies[self]?.generation ?? generation) < generation,
    );
    if (left.length === 0) return undefined;
    return `${self} stays in the cluster, because ${someOf(left.map(({ spec }) => spec.claim))} has not moved; see nestor volume list`;
  });
}
