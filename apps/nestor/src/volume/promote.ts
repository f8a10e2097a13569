import { type AdministratorOptions, asAdministrator } from '#cluster';
import { UserError } from '#terminal';
import { applyMove, collectGroup, planPromote } from '../../../server';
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
