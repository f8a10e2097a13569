import { type AdministratorOptions, asAdministrator } from '#cluster';
import { formatKey, ignoring, objectKey, systemClock, terminalText, UserError } from '#machinery';
import { type UnclaimedData } from '#servers-api';
import { type Dialog } from '#terminal';
import { replicatedVolumes, summarizeVolumes, type VolumeSummary } from '#volumes/replicated';
import { readClaimFacts } from '../unclaimed/read-claim-facts';
import { findUnclaimedData } from '../unclaimed/unclaimed-data';
import { parseClaim } from '../objects/claim-name';
import { applyAdoption } from './adopt/apply';
import { collectAdoption } from './adopt/collect';
import { type AdoptionRequest, planAdoption } from './adopt/plan';
import { applyDiscard } from './discard/apply';
import { planDiscard } from './discard/plan';
import { applyMigration } from './migrate/apply';
import { collectMigration, type MigrateOptions } from './migrate/collect';
import { describeMigration, planMigration } from './migrate/plan';
import { unlessRefused } from '../../machine/outcome';
import { planPromote } from './promote/plan';
import { planRollback } from './rollback/plan';
import { applyMove, collectGroup, readVolume, waitForStandbys } from './volume-move';

interface PlanOptions {
  readonly dryRun: boolean;
  /** Applies the plan without a question. */
  readonly yes: boolean;
}
type AdoptOptions = PlanOptions & Pick<AdoptionRequest, 'as' | 'size' | 'volume'>;

/**
 * The commands of `nestor volume` that decide which data a claim has. A claim is given as `namespace/name`, or as a name in `default`.
 * A method throws a `UserError` if its plan refuses, or is not confirmed.
 */
export class VolumeOperations {
  constructor(
    protected readonly dialog: Dialog,
    protected readonly cluster: AdministratorOptions,
  ) {}

  /** The replicated volumes, and the data that has no claim. */
  async list(): Promise<{ volumes: VolumeSummary[]; unclaimed: UnclaimedData[] }> {
    const facts = await asAdministrator(this.cluster, (client) => readClaimFacts(client));
    const live = facts.replicatedVolumes.filter(({ spec }) => !spec.isDeleted && spec.deletedAt === undefined);
    const volumes = summarizeVolumes(live, (node) => facts.readyNodes.includes(node), systemClock.now());
    return { volumes, unclaimed: findUnclaimedData(facts) };
  }

  /** Continues from a standby, without the last writes of a lost primary. */
  promote(claim: string, options: PlanOptions & { readonly to?: string }): Promise<void> {
    return asAdministrator(this.cluster, async (client) => {
      const facts = await collectGroup(client, parseClaim(claim, 'default'));
      const plan = unlessRefused(planPromote(facts, options.to));
      this.dialog.say(plan.lines.join('\n'));
      if (options.dryRun) return;
      if (!options.yes && !(await this.dialog.confirm('Promote this copy?')))
        throw new UserError('the promotion was not confirmed; type yes, or add --yes. Nothing was changed');
      await applyMove(client, facts, plan);
      this.dialog.say(
        `${plan.move.to} is the primary now. The pods on ${facts.volume.spec.primary} are deleted, so that their controllers replace them.`,
      );
    });
  }

  /** Returns a claim to a snapshot, and keeps its present state as another snapshot. */
  rollBack(claim: string, snapshot: string, options: PlanOptions): Promise<void> {
    return asAdministrator(this.cluster, async (client) => {
      const facts = await collectGroup(client, parseClaim(claim, 'default'));
      const plan = unlessRefused(planRollback(facts, snapshot));
      this.dialog.say(plan.lines.join('\n'));
      if (options.dryRun) return;
      if (!options.yes && !(await this.dialog.confirm('Roll back?')))
        throw new UserError('the rollback was not confirmed; type yes, or add --yes. Nothing was changed');
      await applyMove(client, facts, plan);
      await waitForStandbys(client, facts);
      this.dialog.say(`${facts.volume.spec.claim} is rolled back.`);
    });
  }

  /** Confirms that the writes which a failover has left behind are not needed. */
  acceptLoss(claim: string): Promise<void> {
    return asAdministrator(this.cluster, async (client) => {
      const volume = await readVolume(client, parseClaim(claim, 'default'));
      const { losses = [] } = volume.spec;
      if (losses.length === 0) return this.dialog.say(`${claim} has no failover that waits for a confirmation.`);
      const patch = [
        { op: 'test', path: '/spec/losses', value: losses },
        { op: 'remove', path: '/spec/losses' },
      ];
      if (!(await ignoring(client.patch(replicatedVolumes, objectKey(volume), 'json', patch), 'Invalid')))
        throw new UserError(`${claim} has changed meanwhile; see nestor status`);
      for (const { node, after } of losses)
        this.dialog.say(
          `Accepted the loss of what ${node} wrote after ${after}. If it returns with such writes, they are kept in a snapshot.`,
        );
    });
  }

  /** Moves a claim that no pod uses from a local volume to a replicated volume. */
  migrate(text: string, options: MigrateOptions & { readonly dryRun: boolean }): Promise<void> {
    const key = parseClaim(text, 'default');
    return asAdministrator(this.cluster, async (client) => {
      const collected = await collectMigration(client, key, options);
      const plan = planMigration(collected.facts);
      if ('refusal' in plan) throw new UserError(plan.refusal);
      if (options.dryRun) return this.dialog.say(describeMigration(plan).join('\n'));
      await applyMigration(client, collected, plan, this.dialog.say);
      const { claim, source } = plan.volume.spec;
      this.dialog.say(`${claim} is replicated now. Its old files stay until you run:
  nestor volume discard ${source?.localVolume}`);
    });
  }

  /** Gives data on a disk a claim. */
  adopt(volume: string, options: AdoptOptions): Promise<void> {
    return this.giveClaim({ volume, as: options.as && claimName(options.as, 'default'), size: options.size }, options);
  }

  /** Brings back a deleted claim with its data. */
  undelete(text: string, options: AdoptOptions): Promise<void> {
    const { namespace, name } = parseClaim(text, 'default');
    const as = options.as && claimName(options.as, namespace);
    return this.giveClaim({ deletedClaim: formatKey(namespace, name), volume: options.volume, as }, options);
  }

  /** Deletes data that has no claim, for good. */
  discard(volume: string, options: PlanOptions): Promise<void> {
    return asAdministrator(this.cluster, async (client) => {
      const plan = planDiscard(await readClaimFacts(client), volume);
      if ('refusal' in plan) throw new UserError(plan.refusal);
      if (!(await this.mayApply(plan.lines, 'Delete this data for good?', options))) return;
      await applyDiscard(client, plan);
      this.dialog.say(`The volume ${volume} is deleted.`);
    });
  }

  private giveClaim(request: AdoptionRequest, options: PlanOptions): Promise<void> {
    return asAdministrator(this.cluster, async (client) => {
      const plan = planAdoption(await collectAdoption(client, request));
      if ('refusal' in plan) throw new UserError(plan.refusal);
      const question = plan.heir ? `Give this data to the team ${plan.heir}?` : plan.replaces && 'Replace the claim?';
      if (!(await this.mayApply(plan.lines, question, options))) return;
      await applyAdoption(client, plan);
      this.dialog.say(`The claim ${plan.claim} has the volume ${plan.data.volume} now.`);
    });
  }

  /** Prints the plan, and asks whether to apply it. `question` is absent if the plan only creates objects. */
  private async mayApply(
    lines: readonly string[],
    question: string | undefined,
    options: PlanOptions,
  ): Promise<boolean> {
    for (const line of lines) this.dialog.say(terminalText(line));
    if (options.dryRun) return false;
    if (question === undefined || options.yes || (await this.dialog.confirm(question))) return true;
    throw new UserError('the plan was not confirmed; type yes, or add --yes. Nothing was changed');
  }
}

function claimName(text: string, defaultNamespace: string): string {
  const { namespace, name } = parseClaim(text, defaultNamespace);
  return formatKey(namespace, name);
}
