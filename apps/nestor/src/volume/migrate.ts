import { asAdministrator } from '#cluster';
import { UserError } from '#machinery';
import {
  applyMigration,
  collectMigration,
  describeMigration,
  type MigrateOptions,
  planMigration,
} from '../../../server';
import { parseClaim } from '../options/claim-name';

/** `nestor volume migrate`. */
export function migrateClaim(text: string, options: MigrateOptions & { readonly dryRun: boolean }): Promise<void> {
  const key = parseClaim(text, 'default');
  return asAdministrator(options, async (client) => {
    const collected = await collectMigration(client, key, options);
    const plan = planMigration(collected.facts);
    if ('refusal' in plan) throw new UserError(plan.refusal);
    if (options.dryRun) return console.log(describeMigration(plan).join('\n'));
    await applyMigration(client, collected, plan, console.log);
    const { claim, source } = plan.volume.spec;
    console.log(`${claim} is replicated now. Its old files stay until you run:
  nestor volume discard ${source?.localVolume}`);
  });
}
