import { snapshotCopies, whyNoSnapshot } from '#volumes/replicated';
import { planAdoption } from '../../../apps/server/src/volumes/commands/adopt/plan';
import { planDiscard } from '../../../apps/server/src/volumes/commands/discard/plan';
import { planMigration } from '../../../apps/server/src/volumes/commands/migrate/plan';
import { planPromote } from '../../../apps/server/src/volumes/commands/promote/plan';
import { planRollback } from '../../../apps/server/src/volumes/commands/rollback/plan';
import { type GroupFacts, type MovePlan } from '../../../apps/server/src/volumes/commands/volume-move';
import { type Cluster, type Host } from './cluster';
import { CLAIM } from './state';
import { type World } from './world';

/** `nestor volume …`: collects the facts from the model, calls the real plan, and applies it to the model. */
export class VolumeCommands {
  constructor(private readonly world: World) {}

  /** @param target the claim, or the name of a volume without one */
  promote(cluster: Cluster, target: string): void {
    const facts = this.collect(cluster, target);
    const plan = facts && planPromote(facts);
    if (plan?.kind === 'promote') this.request(cluster, facts!, plan, plan.asOf);
    else this.world.log(plan?.message ?? `${target} has no replicated volume`);
  }

  /** @param snapshot its name, or its position in the list */
  rollBack(cluster: Cluster, target: string, snapshot: string | number): void {
    const facts = this.collect(cluster, target);
    const all = facts ? snapshotCopies(facts.volume) : [];
    const name = typeof snapshot === 'string' ? snapshot : all[snapshot % all.length]?.name;
    const plan = facts && planRollback(facts, name ?? '1h');
    if (plan?.kind === 'rollback') this.request(cluster, facts!, plan, 0);
    else this.world.log(plan?.message ?? `${target} has no replicated volume`);
  }

  takeSnapshot(cluster: Cluster): void {
    const { volume } = cluster;
    const name = `manual-${this.world.now()}`;
    if (volume && !whyNoSnapshot(volume, name))
      cluster.writeVolume(volume, { requests: [...(volume.spec.requests ?? []), name] });
  }

  deleteSnapshot(cluster: Cluster, target: string, name: string): void {
    const { volume } = this.collect(cluster, target) ?? {};
    if (volume === undefined) return;
    for (const { node, snapshot } of snapshotCopies(volume).filter((one) => one.name === name)) {
      const data = this.world.host(node).subvolumes.get(volume.metadata.name)?.get(snapshot)?.data;
      if (data !== undefined) this.world.release(data);
    }
    cluster.writeVolume(volume, { discarded: [...(volume.spec.discarded ?? []), name] });
  }

  acceptLoss(cluster: Cluster, target: string): void {
    const { volume } = this.collect(cluster, target) ?? {};
    if (volume === undefined) return;
    cluster.visible.acceptLosses();
    cluster.writeVolume(volume, { losses: undefined });
  }

  adopt(cluster: Cluster, volume: string, as?: string): void {
    const facts = { ...cluster.claimFacts(), namespaces: { default: 'Active' }, pods: [] } as const;
    const plan = planAdoption({ ...facts, request: { volume, as } });
    if ('refusal' in plan) return this.world.log(plan.refusal);
    if (plan.replicatedVolume !== undefined) cluster.writeVolume(plan.replicatedVolume);
    this.world.count('adoptions');
    if (plan.claim !== CLAIM) {
      cluster.state.otherVolumes = { ...cluster.state.otherVolumes, [volume]: plan.claim };
      return;
    }
    cluster.releaseClaim();
    cluster.bindClaim(volume, plan.data.kind === 'local' ? plan.data.nodes[0] : undefined);
    Object.assign(cluster.state, { migration: undefined, isScaledDown: false });
    cluster.visible.excuse(() => true);
  }

  discard(cluster: Cluster, volume: string): void {
    const plan = planDiscard(cluster.claimFacts(), volume);
    if ('refusal' in plan) return this.world.log(plan.refusal);
    for (const { subvolumes } of this.world.hosts)
      for (const { data } of subvolumes.get(volume)?.values() ?? []) this.world.release(data);
    cluster.forgetVolume(volume);
    if (plan.data.kind === 'local') this.world.host(plan.data.nodes[0]!).deleteLocalVolumes([volume]);
    else cluster.writeVolume(plan.tombstone ?? cluster.state.volumes.get(volume)!, { isDeleted: true });
  }

  /** With the steps that the manual has before and after it. */
  *migrate(host: Host): Generator<void> {
    const cluster = host.cluster!;
    const { state } = cluster;
    if (state.claim?.node === undefined && state.migration === undefined) return;
    state.isScaledDown = true;
    state.pod &&= { ...state.pod, isTerminating: true };
    yield;
    yield;
    if (!cluster.serves(host)) return;
    const { claim, pod, migration: begun } = state;
    const node = claim?.node;
    const local = node && {
      name: claim.volume,
      node,
      isReady: cluster.isReady(node),
      freeBytes: state.pools.get(node)?.status.allocatableBytes,
    };
    const current = claim && { uid: claim.uid, size: '1Gi', local: local || undefined, user: pod && 'db-0' };
    // Measuring the files fails if they are gone.
    if (node && !this.world.host(node).files(claim.volume)) return void (state.isScaledDown = false);
    const plan = planMigration({
      claim: CLAIM,
      className: 'replicated',
      classParameters: this.world.parameters,
      current,
      begun,
    });
    if ('refusal' in plan) {
      state.isScaledDown = begun !== undefined;
      return this.world.log(plan.refusal);
    }
    const { name } = plan.volume.metadata;
    for (const step of plan.steps) {
      const isCopying = () => step === 'finish' && state.volumes.get(name)?.spec.source !== undefined;
      while (isCopying() && cluster.serves(host) && cluster.isReady(plan.volume.spec.primary)) yield;
      if (isCopying() || !cluster.serves(host)) return;
      if (step === 'record') state.migration = plan;
      if (step === 'release') cluster.releaseClaim();
      if (step === 'create' && !state.volumes.has(name)) cluster.writeVolume(plan.volume);
      if (step === 'bind' && state.claim === undefined) cluster.bindClaim(name);
      if (step === 'finish') Object.assign(state, { migration: undefined, isScaledDown: false });
      else if (step !== 'create') yield;
    }
    this.world.count('migrations');
  }

  private collect(cluster: Cluster, target: string): GroupFacts | undefined {
    const other = Object.keys(cluster.state.otherVolumes).find((name) => cluster.state.otherVolumes[name] === target);
    const volume = target === CLAIM ? cluster.volume : cluster.state.volumes.get(other ?? target);
    return volume && { volume, group: [volume], pods: [], isReady: cluster.isReady, now: this.world.now() };
  }

  /** @param acceptedAfter the person accepts the loss of the writes after this time */
  private request(cluster: Cluster, { volume }: GroupFacts, { move }: MovePlan, acceptedAfter: number): void {
    const id = `request-${this.world.now()}`;
    cluster.visible.confirmed.set(id, acceptedAfter);
    cluster.writeVolume(volume, { move: { ...move, id } });
  }
}
