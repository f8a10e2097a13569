import { type AdministratorOptions, asAdministrator } from '#cluster';
import { ignoring, objectKey, UserError } from '#machinery';
import { replicatedVolumes } from '#volumes/replicated';
import { applyMove, collectGroup, planPromote, planRollback, readVolume, waitForStandbys } from '../../../server';
import { parseClaim } from '../options/claim-name';
import { isConfirmed } from '../options/confirmation';

type MoveOptions = AdministratorOptions & { readonly yes: boolean; readonly dryRun: boolean };

/** `nestor volume promote`. */
export function promoteVolume(claim: string, options: MoveOptions & { readonly to?: string }): Promise<void> {
  return asAdministrator(options, async (client) => {
    const facts = await collectGroup(client, parseClaim(claim, 'default'));
    const plan = planPromote(facts, options.to);
    if (plan.kind === 'refusal') throw new UserError(plan.message);
    console.log(plan.lines.join('\n'));
    if (options.dryRun) return;
    if (!options.yes && !(await isConfirmed('Promote this copy?')))
      throw new UserError('the promotion was not confirmed; type yes, or add --yes. Nothing was changed');
    await applyMove(client, facts, plan);
    console.log(
      `${plan.move.to} is the primary now. The pods on ${facts.volume.spec.primary} are deleted, so that their controllers replace them.`,
    );
  });
}

/** `nestor volume rollback`. */
export function rollBackVolume(claim: string, snapshot: string, options: MoveOptions): Promise<void> {
  return asAdministrator(options, async (client) => {
    const facts = await collectGroup(client, parseClaim(claim, 'default'));
    const plan = planRollback(facts, snapshot);
    if (plan.kind === 'refusal') throw new UserError(plan.message);
    console.log(plan.lines.join('\n'));
    if (options.dryRun) return;
    if (!options.yes && !(await isConfirmed('Roll back?')))
      throw new UserError('the rollback was not confirmed; type yes, or add --yes. Nothing was changed');
    await applyMove(client, facts, plan);
    await waitForStandbys(client, facts);
    console.log(`${facts.volume.spec.claim} is rolled back.`);
  });
}

/** `nestor volume accept-loss`. */
export function acceptLoss(claim: string, options: AdministratorOptions): Promise<void> {
  return asAdministrator(options, async (client) => {
    const volume = await readVolume(client, parseClaim(claim, 'default'));
    const { losses = [] } = volume.spec;
    if (losses.length === 0) return console.log(`${claim} has no failover that waits for a confirmation.`);
    const patch = [
      { op: 'test', path: '/spec/losses', value: losses },
      { op: 'remove', path: '/spec/losses' },
    ];
    if (!(await ignoring(client.patch(replicatedVolumes, objectKey(volume), 'json', patch), 'Invalid')))
      throw new UserError(`${claim} has changed meanwhile; see nestor status`);
    for (const { node, after } of losses)
      console.log(
        `Accepted the loss of what ${node} wrote after ${after}. If it returns with such writes, they are kept in a snapshot.`,
      );
  });
}
