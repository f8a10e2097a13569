import { type ObjectClient } from '#client';
import { type ObjectKey } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { type Dialog } from '#terminal';
import { changedMeanwhile } from '../../objects/claims';
import { listRunningReleases } from '../rollback/collect';
import { applyLocalRollback, deleteLocalSnapshot } from './apply';
import { collectLocalClaim, type LocalClaimFacts } from './collect';
import { planDeleteLocalSnapshot, planLocalRollback } from './plan';

/** The commands for the snapshots of one claim whose volume is of the class `local-path`. They throw a `UserError` as `runPlan` does. */
export class LocalClaimSnapshots {
  private constructor(
    private readonly client: ObjectClient,
    private readonly key: ObjectKey,
  ) {}

  /** Undefined if the claim has no local volume. */
  static async find(client: ObjectClient, key: ObjectKey): Promise<LocalClaimSnapshots | undefined> {
    return (await collectLocalClaim(client, key)) && new LocalClaimSnapshots(client, key);
  }

  rollBack(dialog: Dialog, snapshot: string, flags: PlanFlags): Promise<void> {
    const { client, key } = this;
    return runPlan(dialog, flags, {
      collect: async () => ({ ...(await this.collect()), runningReleases: await listRunningReleases(client, key) }),
      plan: (facts) => planLocalRollback(facts, snapshot),
      apply: async (plan, facts) => {
        await applyLocalRollback(client, facts, plan);
        dialog.say(`${facts.claim} is rolled back.`);
      },
    });
  }

  delete(dialog: Dialog, snapshot: string, flags: PlanFlags): Promise<void> {
    return runPlan(dialog, flags, {
      collect: () => this.collect(),
      plan: (facts) => planDeleteLocalSnapshot(facts, snapshot),
      apply: async (_, facts) => {
        await deleteLocalSnapshot(this.client, facts, snapshot);
        dialog.say(`Deleted ${snapshot}.`);
      },
    });
  }

  private async collect(): Promise<LocalClaimFacts> {
    const facts = await collectLocalClaim(this.client, this.key);
    if (facts === undefined) throw changedMeanwhile(`the claim ${this.key.name} has lost its volume`);
    return facts;
  }
}
