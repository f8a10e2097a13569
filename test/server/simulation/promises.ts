import { type VolumeSpec } from '#volumes/replicated';
import { type Cluster, type NodeState } from './cluster';
import { type World } from './world';
import { BrokenPromise, contains, empty, missingIn, type Write } from './writes';

// The four promises of docs/deleting.md. They are checked against what really is on the disks, and not against what Nestor reports.

/** Promises 1 and 3: follows what the pod of one cluster has seen. */
export class VisibleWrites {
  /** The last state that the pod has seen. */
  last = empty;
  /** A failover has lost these writes, and no person knows. */
  unnoticed: Write[] = [];
  /** By the ID of a move: the time after which a person has accepted the loss of writes. */
  readonly confirmed = new Map<string, number>();
  private readonly excused = new Set<Write>();
  private hasFailedOver = false;
  private isAccepted = false;

  /** The next pod may lack these writes. */
  excuse(mayBeLost: (write: Write) => boolean): void {
    for (const write of missingIn([], this.last)) if (mayBeLost(write)) this.excused.add(write);
  }

  /** A person knows what the failovers so far have lost. */
  acceptLosses(): void {
    this.unnoticed = [];
    this.isAccepted = true;
  }

  /** For the cluster that a recovery founds. */
  copy(): VisibleWrites {
    const copy = new VisibleWrites();
    copy.last = this.last;
    for (const write of this.excused) copy.excused.add(write);
    return copy;
  }

  /** @param spec before the controller has begun the next generation */
  noteSwitch({ move, policy }: VolumeSpec, primary: NodeState | undefined, world: World): void {
    const confirmedAfter = this.confirmed.get(move!.id);
    world.quietRounds = 0;
    if (move!.snapshots) world.count('rollbacks');
    else if (move!.isForced) world.count(confirmedAfter === undefined ? 'failovers' : 'promotions');
    else world.count('moves');
    // Another cluster may follow this generation later.
    if (confirmedAfter !== undefined)
      return world.clusters.forEach(({ visible }) => visible.excuse(({ time }) => time > confirmedAfter));
    if (!move!.isForced) return;
    if (primary?.isOutOfService) return this.excuse(() => true);
    const limit = this.last.time - 1000 * (policy.failoverMaxAgeSeconds ?? 0);
    this.excuse(({ time }) => time >= limit);
    this.hasFailedOver = true;
    this.isAccepted = false;
  }

  /** The pod has this data now. */
  serve(data: Write, host: string): void {
    const lost = missingIn([data], this.last);
    const unasked = lost.filter((write) => !this.excused.has(write));
    if (unasked.length > 0) {
      if (this.hasFailedOver)
        throw new BrokenPromise(1, 'a failover has lost writes that are older than failoverMaxAge');
      throw new BrokenPromise(3, `the pod on ${host} has gone back in time by ${unasked.length} writes`);
    }
    if (this.hasFailedOver && !this.isAccepted) this.unnoticed.push(...lost);
    this.unnoticed = this.unnoticed.filter((write) => !contains(data, write));
    this.last = data;
    this.hasFailedOver = false;
    this.excused.clear();
  }
}

/** Promise 2. @param deleted no longer on the disks */
export function checkDeletion(world: World, deleted: readonly Write[], what: string): void {
  const remaining = world.hosts.flatMap((host) => host.holdings());
  const gone = deleted.flatMap((data) => missingIn(remaining, data)).filter(({ isReleased }) => !isReleased);
  if (gone.length > 0) throw new BrokenPromise(2, `${what}, with the last copy of ${gone.length} writes`);
}

/** Promise 4, for a cluster whose status is green. */
export function checkGreen(world: World, cluster: Cluster): void {
  const { visible, volume, state } = cluster;
  const fail = (text: string): never => {
    throw new BrokenPromise(4, `the status is green, but ${text}`);
  };
  if (visible.unnoticed.some(({ isReleased }) => !isReleased)) fail('a failover has lost writes');
  const members = state.members.map((name) => world.host(name));
  for (const { name, saved, subvolumes } of members) {
    if (Object.values(saved).some(({ kept }) => kept.length > 0)) fail(`${name} has kept a snapshot aside`);
    if ([...subvolumes.keys()].some((one) => !state.volumes.has(one))) fail(`${name} has data without a claim`);
  }
  if (volume === undefined || volume.spec.source !== undefined) return;
  const { metadata, spec } = volume;
  let due = world.host(spec.primary).files(metadata.name)?.data ?? fail('the primary has no data');
  while (due.time > world.now() - 70_000) due = due.parent!;
  const standbys = members.filter(({ name, saved, subvolumes }) => {
    const { current = '', isDamaged } = saved[metadata.name] ?? {};
    const copy = subvolumes.get(metadata.name)?.get(current);
    return name !== spec.primary && copy !== undefined && !isDamaged && contains(copy.data, due);
  });
  if (standbys.length < spec.policy.standbys) fail(`the volume has ${standbys.length} standbys`);
}
