import { randomUUID } from 'node:crypto';
import { type AdministratorOptions, asAdministrator } from '#cluster';
import { formatTime, ignoring, objectKey, systemClock } from '#machinery';
import { UserError } from '#terminal';
import { describeAge, freshestCopy, isPrimaryLost, type Move, replicatedVolumes } from '#volumes/replicated';
import { listReplicatedVolumes, readClaim, readReadiness, waitUntil } from '../../../server';
import { parseClaim } from '../options/claim-name';
import { isConfirmed } from '../options/confirmation';

/** Includes the election of another controller, if the lost machine had the leader. */
const SWITCH_MS = 90_000;

/** `nestor volume promote`. It requests the failover of one volume, and the controller adds the others of its group. */
export function promoteVolume(
  claim: string,
  options: AdministratorOptions & { readonly to?: string; readonly yes: boolean },
): Promise<void> {
  return asAdministrator(options, async (client) => {
    const [{ volume }, isReady] = await Promise.all([
      readClaim(client, parseClaim(claim, 'default')),
      readReadiness(client),
    ]);
    const { primary, generation } = volume.spec;
    const readRemaining = async () =>
      (await listReplicatedVolumes(client)).filter(
        ({ metadata, spec }) => volume.spec.group.includes(metadata.name) && spec.primary === primary,
      );
    const group = await readRemaining();
    if (!group.some((one) => isPrimaryLost(one, isReady)))
      throw new UserError(
        `${claim} is on ${primary}, which works; kubectl drain moves it without loss. If ${primary} has only just failed, try again in 15 s`,
      );
    const now = systemClock.now();
    const copy = freshestCopy(group, (node) => isReady(node) && node === (options.to ?? node), now);
    const claims = group.map(({ spec }) => spec.claim).join(', ');
    if (copy === undefined)
      throw new UserError(
        `${options.to ? `${options.to} is not a` : 'there is no'} ready server with a copy of ${claims}; see nestor volume list`,
      );
    console.log(`The copy of ${claims} on ${copy.node} is ${describeAge(copy.ageMs)}.`);
    console.log(
      `Writes after ${formatTime(now - copy.ageMs)} may be missing. If the disk of ${primary} still has them, they are kept in a snapshot.`,
    );
    if (!options.yes && !(await isConfirmed('Promote this copy?')))
      throw new UserError('the promotion was not confirmed; type yes, or add --yes. Nothing was changed');

    const move: Move = { id: randomUUID(), to: copy.node, isForced: true };
    const patch = [
      { op: 'test', path: '/spec/generation', value: generation },
      { op: 'add', path: '/spec/move', value: move },
    ];
    if (!(await ignoring(client.patch(replicatedVolumes, objectKey(volume), 'json', patch), 'Invalid')))
      throw new UserError(`${claim} has moved meanwhile; see nestor volume list`);
    await waitUntil(SWITCH_MS, async () => {
      const remaining = await readRemaining();
      if (remaining.length === 0) return undefined;
      if (remaining.some(({ spec }) => spec.move?.isForced))
        return `${copy.node} has not taken over yet; the request stays. See nestor status`;
      throw new UserError(
        `the promotion was called off, because ${primary} is back or ${copy.node} has failed; see nestor volume list`,
      );
    });
    console.log(
      `${copy.node} is the primary now. The pods on ${primary} are deleted, so that their controllers replace them.`,
    );
  });
}
