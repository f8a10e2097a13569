import { planMigration } from '../../../apps/server/src/lifecycle/migrate/plan';
import { planPromote } from '../../../apps/server/src/lifecycle/promote/plan';
import { type GroupFacts, type MovePlan } from '../../../apps/server/src/lifecycle/volume-move';
import { CLAIM, type Cluster } from './cluster';
import { type Host } from './host';
import { type World } from './world';

/** `nestor volume …`: collects the facts from the model, calls the real plan, and applies it to the model. */
export class VolumeCommands {
  constructor(private readonly world: World) {}

  promote(cluster: Cluster): void {
    const facts = this.collect(cluster);
    const plan = facts && planPromote(facts);
    if (plan?.kind === 'promote') this.request(cluster, plan, plan.asOf);
    else this.world.log(plan?.message ?? 'the claim has no replicated volume');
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
      while (step === 'finish' && state.volumes.get(name)?.spec.source !== undefined && cluster.serves(host)) yield;
      if (!cluster.serves(host)) return;
      if (step === 'record') state.migration = plan;
      if (step === 'release') state.claim = undefined;
      if (step === 'create' && !state.volumes.has(name)) cluster.writeVolume(plan.volume);
      if (step === 'bind') state.claim ??= { uid: `claim-${this.world.now()}`, volume: name };
      if (step === 'finish') Object.assign(state, { migration: undefined, isScaledDown: false });
      else if (step !== 'create') yield;
    }
    this.world.count('migrations');
  }

  private collect({ volume, isReady }: Cluster): GroupFacts | undefined {
    return volume && { volume, group: [volume], isReady, now: this.world.now() };
  }

  /** @param acceptedAfter the person accepts the loss of the writes after this time */
  private request(cluster: Cluster, { move }: MovePlan, acceptedAfter: number): void {
    const id = `request-${this.world.now()}`;
    cluster.visible.confirmed.set(id, acceptedAfter);
    cluster.writeVolume(cluster.volume!, { move: { ...move, id } });
  }
}
