import { existsSync } from 'node:fs';
import {
  type AdministratorOptions,
  asAdministrator,
  isLocalCluster,
  readServerIdentity,
  serverDirectory,
} from '#cluster';
import { formatKey, jsonEquals, systemClock } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { type UnclaimedData, type VolumeSummary } from '#servers-api';
import { type Dialog } from '#terminal';
import { lineageOf, type ReplicatedVolume } from '#volumes/replicated';
import { summarizeVolumes, surroundingsIn } from '../summary';
import { readClaimFacts } from '../unclaimed/read-claim-facts';
import { findUnclaimedData } from '../unclaimed/unclaimed-data';
import { parseClaim } from '../objects/claim-name';
import { patchAsPlanned } from '../objects/claims';
import { planAcceptLoss } from './accept-loss/plan';
import { applyAdoption } from './adopt/apply';
import { collectAdoption } from './adopt/collect';
import { type AdoptionRequest, planAdoption } from './adopt/plan';
import { applyDiscard } from './discard/apply';
import { planDiscard } from './discard/plan';
import { LocalClaimSnapshots } from './local/local-claims';
import { applyMigration } from './migrate/apply';
import { collectMigration, type MigrateOptions } from './migrate/collect';
import { planMigration } from './migrate/plan';
import { planPromote } from './promote/plan';
import { collectRollback } from './rollback/collect';
import { planRollback } from './rollback/plan';
import { applyMove, collectGroup, readVolume, waitForStandbys } from './volume-move';

type AdoptOptions = PlanFlags & Pick<AdoptionRequest, 'as' | 'size' | 'volume'>;

/**
 * The commands of `nestor volume` that decide which data a claim has. A claim is given as `namespace/name`, or as a name in `default`.
 * A method throws a `UserError` if its plan refuses, is not confirmed, or has changed since it was shown.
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
    const volumes = summarizeVolumes(live, surroundingsIn(facts, systemClock.now(), readLocalLineage(this.cluster)));
    return { volumes, unclaimed: findUnclaimedData(facts) };
  }

  /** Continues from a standby, without the last writes of a lost primary. */
  promote(claim: string, options: PlanFlags & { readonly to?: string }): Promise<void> {
    return asAdministrator(this.cluster, (client) =>
      runPlan(this.dialog, options, {
        collect: () => collectGroup(client, parseClaim(claim, 'default')),
        plan: (facts) => planPromote(facts, options.to),
        apply: async (plan, facts) => {
          await applyMove(client, facts, plan);
          this.dialog.say(
            `${plan.move.to} is the primary now. The pods on ${facts.volume.spec.primary} are deleted, so that their controllers replace them.`,
          );
        },
      }),
    );
  }

  /** Returns a claim to a snapshot, and keeps its present state as another snapshot. */
  rollBack(claim: string, snapshot: string, options: PlanFlags): Promise<void> {
    const key = parseClaim(claim, 'default');
    return asAdministrator(this.cluster, async (client) => {
      const local = await LocalClaimSnapshots.find(client, key);
      if (local !== undefined) return local.rollBack(this.dialog, snapshot, options);
      await runPlan(this.dialog, options, {
        collect: () => collectRollback(client, key),
        plan: (facts) => planRollback(facts, snapshot),
        apply: async (plan, facts) => {
          await applyMove(client, facts, plan);
          await waitForStandbys(client, facts);
          this.dialog.say(`${facts.volume.spec.claim} is rolled back.`);
        },
      });
    });
  }

  /** Confirms that the writes which a failover has left behind are not needed. */
  acceptLoss(claim: string, options: PlanFlags): Promise<void> {
    return asAdministrator(this.cluster, (client) =>
      runPlan(this.dialog, options, {
        collect: () => readVolume(client, parseClaim(claim, 'default')),
        plan: planAcceptLoss,
        apply: async ({ losses }, volume) => {
          if (losses.length === 0) return;
          const hasSameLosses = ({ spec }: ReplicatedVolume): boolean => jsonEquals(spec.losses, losses);
          await patchAsPlanned(client, volume, hasSameLosses, () => ({ losses: undefined }));
          for (const { node, after } of losses)
            this.dialog.say(
              `Accepted the loss of what ${node} wrote after ${after}. If it returns with such writes, they are kept in a snapshot.`,
            );
        },
      }),
    );
  }

  /** Moves a claim that no pod uses from a local volume to a replicated volume. */
  migrate(text: string, options: MigrateOptions & PlanFlags): Promise<void> {
    const key = parseClaim(text, 'default');
    return asAdministrator(this.cluster, (client) =>
      runPlan(this.dialog, options, {
        collect: () => collectMigration(client, key, options),
        plan: ({ facts }) => planMigration(facts),
        apply: async (plan, collected) => {
          await applyMigration(client, collected, plan, this.dialog.say);
          const { claim, source } = plan.volume.spec;
          this.dialog.say(`${claim} is replicated now. Its old files stay until you run:
  nestor volume discard ${source?.localVolume}`);
        },
      }),
    );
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
  discard(volume: string, options: PlanFlags): Promise<void> {
    return asAdministrator(this.cluster, (client) =>
      runPlan(this.dialog, options, {
        collect: () => readClaimFacts(client),
        plan: (facts) => planDiscard(facts, volume),
        apply: async (plan) => {
          await applyDiscard(client, plan);
          this.dialog.say(`The volume ${volume} is deleted.`);
        },
      }),
    );
  }

  private giveClaim(request: AdoptionRequest, options: PlanFlags): Promise<void> {
    return asAdministrator(this.cluster, (client) =>
      runPlan(this.dialog, options, {
        collect: () => collectAdoption(client, request),
        plan: planAdoption,
        apply: async (plan) => {
          await applyAdoption(client, plan);
          this.dialog.say(`The claim ${plan.claim} has the volume ${plan.data.volume} now.`);
        },
      }),
    );
  }
}

function claimName(text: string, defaultNamespace: string): string {
  const { namespace, name } = parseClaim(text, defaultNamespace);
  return formatKey(namespace, name);
}

/** Reads the ID of the last `nestor server recover` from this server's disk. Undefined if there was none, or if the command does not run on a server. */
function readLocalLineage(cluster: AdministratorOptions): string | undefined {
  const directory = serverDirectory(cluster.dataDir);
  if (!isLocalCluster(cluster) || !existsSync(directory.serverFile)) return undefined;
  return lineageOf(readServerIdentity(directory).recoveries?.at(-1));
}
