import { type AdministratorOptions, asAdministrator } from '#cluster';
import { formatKey, UserError } from '#machinery';
import { terminalText } from '#terminal';
import {
  type AdoptionRequest,
  applyAdoption,
  applyDiscard,
  collectAdoption,
  planAdoption,
  planDiscard,
  readClaimFacts,
} from '../../../server';
import { parseClaim } from '../options/claim-name';
import { isConfirmed } from '../options/confirmation';

type PlanOptions = AdministratorOptions & { readonly dryRun: boolean; readonly yes: boolean };
type AdoptOptions = PlanOptions & Pick<AdoptionRequest, 'as' | 'size' | 'volume'>;

/** `nestor volume adopt`. */
export function adoptVolume(volume: string, options: AdoptOptions): Promise<void> {
  return adopt({ volume, as: options.as && claimName(options.as, 'default'), size: options.size }, options);
}

/** `nestor volume undelete`. */
export function undeleteClaim(text: string, options: AdoptOptions): Promise<void> {
  const { namespace, name } = parseClaim(text, 'default');
  const as = options.as && claimName(options.as, namespace);
  return adopt({ deletedClaim: formatKey(namespace, name), volume: options.volume, as }, options);
}

/** `nestor volume discard`. */
export function discardVolume(volume: string, options: PlanOptions): Promise<void> {
  return asAdministrator(options, async (client) => {
    const plan = planDiscard(await readClaimFacts(client), volume);
    if ('refusal' in plan) throw new UserError(plan.refusal);
    if (!(await mayApply(plan.lines, 'Delete this data for good?', options))) return;
    await applyDiscard(client, plan);
    console.log(`The volume ${volume} is deleted.`);
  });
}

function adopt(request: AdoptionRequest, options: PlanOptions): Promise<void> {
  return asAdministrator(options, async (client) => {
    const plan = planAdoption(await collectAdoption(client, request));
    if ('refusal' in plan) throw new UserError(plan.refusal);
    if (!(await mayApply(plan.lines, plan.replaces && 'Replace the claim?', options))) return;
    await applyAdoption(client, plan);
    console.log(`The claim ${plan.claim} has the volume ${plan.data.volume} now.`);
  });
}

/** Prints the plan. @param question absent if the plan only creates objects. @throws UserError */
async function mayApply(
  lines: readonly string[],
  question: string | undefined,
  options: PlanOptions,
): Promise<boolean> {
  for (const line of lines) console.log(terminalText(line));
  if (options.dryRun) return false;
  if (question === undefined || options.yes || (await isConfirmed(question))) return true;
  throw new UserError('the plan was not confirmed; type yes, or add --yes. Nothing was changed');
}

function claimName(text: string, defaultNamespace: string): string {
  const { namespace, name } = parseClaim(text, defaultNamespace);
  return formatKey(namespace, name);
}
