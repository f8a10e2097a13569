import { Injectable } from '@nestjs/common';
import { type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import { deepEqualSemantic, type EventRecorder, InjectClient, InjectClock, InjectRecorder } from '#controller';
import { appendTo, type Clock, findCondition, formatTime, ignoring, keyOf, objectKey, type Stored } from '#machinery';
import {
  copyAgeMs,
  decide,
  isPrimaryLost,
  replicated,
  type ReplicatedVolume,
  schedulableNodes,
  type Situation,
  type VolumeSpec,
  withoutStaleCopies,
} from '#volumes/replicated';
import { PROVISIONER, VolumeCache } from './volume-cache';

/** After an outage of the control plane all heartbeats are old, so a new leader gives the nodes time to renew them. */
const NEW_LEADER_MS = 10_000;

/** Collects the facts for `decide`, and carries out its decisions. */
@Injectable()
export class VolumePlacer {
  /** Monotonic time at which this controller became the leader. */
  leadingSince = 0;

  constructor(
    private readonly cache: VolumeCache,
    @InjectClient(PROVISIONER) private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectRecorder(replicated.driver) private readonly recorder: EventRecorder,
  ) {}

  async place(group: readonly ReplicatedVolume[]): Promise<void> {
    const situation = this.situationOf(group);
    const machines = new Map(situation.machines);
    for (const volume of group) {
      const { primary, policy } = volume.spec;
      const machine = machines.get(primary);
      if (machine && policy.failoverMaxAgeSeconds && isPrimaryLost(volume, this.cache.isReady))
        machines.set(primary, { ...machine, silentSince: await this.readSilence(primary) });
    }
    const specs = decide(group, { ...situation, machines });
    const names = group.map(({ metadata }) => metadata.name);
    for (const volume of group) {
      const claim = this.cache.claimOf(volume);
      const spec = {
        ...(specs.get(volume.metadata.name) ?? volume.spec),
        group: names,
        isReleased: claim === undefined ? true : undefined,
        ...(claim && { claim: keyOf(claim) }),
      };
      const annotated = withClaimTime(volume, claim?.metadata.creationTimestamp);
      // An empty source is a request too.
      if (annotated === volume && deepEqualSemantic(spec, volume.spec) && spec.source === volume.spec.source) continue;
      await this.cache.write(annotated, spec);
      if (spec.generation !== volume.spec.generation) this.announceMove(volume, spec);
    }
  }

  /** The labels that replicated volumes need, by node. */
  wantedLabels(): Map<string, string[]> {
    const labels = new Map<string, string[]>();
    for (const group of this.cache.groups()) {
      const situation = this.situationOf(group);
      for (const volume of group) {
        for (const node of schedulableNodes(volume, situation))
          appendTo(labels, node, replicated.nodeLabel + volume.metadata.name);
        // No pod uses the database of logs and dashboard, so its failover need not cut off any.
        if (volume.spec.claim === replicated.databaseClaim) continue;
        for (const node of volume.spec.fenced) appendTo(labels, node, replicated.fencedLabel);
      }
    }
    return labels;
  }

  async label(node: Stored<Node>, wanted: readonly string[] = []): Promise<void> {
    const present = Object.keys(node.metadata.labels ?? {}).filter(
      (key) => key.startsWith(replicated.nodeLabel) || key === replicated.fencedLabel,
    );
    const labels: Record<string, string | null> = {};
    for (const key of present) if (!wanted.includes(key)) labels[key] = null;
    for (const key of wanted) if (!present.includes(key)) labels[key] = 'true';
    if (Object.keys(labels).length > 0)
      await this.client.patch(resources.nodes, objectKey(node), 'merge', { metadata: { labels } });
  }

  /**
   * Deletes the pods that keep a rollback waiting, and those on a former primary, so that their controllers replace them. The agent of a
   * former primary is not waited for.
   */
  async deleteDisplacedPods(volume: ReplicatedVolume): Promise<void> {
    const { fenced, move } = volume.spec;
    for (const pod of this.cache.podsOf(this.cache.claimOf(volume))) {
      const node = pod.spec?.nodeName;
      const isFenced = fenced.includes(node ?? '');
      const delaysRollback = move?.snapshots !== undefined && node !== undefined && !pod.metadata.deletionTimestamp;
      if (!isFenced && !delaysRollback) continue;
      await this.client.delete(resources.pods, objectKey(pod), {
        gracePeriodSeconds: isFenced ? 0 : undefined,
        preconditions: { uid: pod.metadata.uid },
      });
    }
  }

  /** A server that was removed, or dropped by a recovery, cannot withdraw its own status. If it returns, it writes that again. */
  async forgetStaleCopies(volume: ReplicatedVolume): Promise<void> {
    // A deleted volume waits for each node that may have a copy.
    const { status } = volume.spec.isDeleted ? volume : withoutStaleCopies(volume, this.cache.lineage);
    const fresh = Object.entries(status.copies);
    const remaining = fresh.filter(([node]) => this.cache.hasNode(node));
    if (remaining.length < Object.keys(volume.status.copies).length)
      await this.cache.write({ ...volume, status: { copies: Object.fromEntries(remaining) } });
  }

  private situationOf(group: readonly ReplicatedVolume[]): Situation {
    const pods = group.flatMap((volume) => this.cache.podsOf(this.cache.claimOf(volume)));
    return {
      machines: this.cache.machines(pods),
      podNodes: pods.flatMap(({ spec }) => spec?.nodeName || []).sort(),
      isPodWaiting: pods.some(({ status }) => findCondition(status, 'PodScheduled')?.reason === 'Unschedulable'),
      now: this.clock.now(),
      lineage: this.cache.lineage,
      unknownCopies: this.cache.unknownCopies(),
    };
  }

  private async readSilence(name: string): Promise<number | undefined> {
    if (this.clock.monotonic() - this.leadingSince < NEW_LEADER_MS) return undefined;
    const lease = await ignoring(this.client.get(resources.leases, { namespace: 'kube-node-lease', name }), 'NotFound');
    return lease?.spec?.renewTime === undefined ? undefined : Date.parse(lease.spec.renewTime);
  }

  private announceMove(volume: ReplicatedVolume, { primary, lastSwitch }: VolumeSpec): void {
    const { metadata, spec, status } = volume;
    const claim = this.cache.claimOf(volume);
    if (claim === undefined || lastSwitch === undefined) return;
    const start = lastSwitch.snapshots?.[metadata.name];
    if (start !== undefined)
      return this.recorder.event(
        claim,
        'Normal',
        'VolumeRolledBack',
        `The volume has returned to the snapshot ${start}`,
      );
    if (primary === spec.primary) return;
    const text = `The volume has moved from ${spec.primary} to ${primary}`;
    if (!lastSwitch.isForced) return this.recorder.event(claim, 'Normal', 'VolumeMoved', `${text}, with every write`);
    const now = this.clock.now();
    const until = formatTime(Math.max(0, now - copyAgeMs(status.copies[primary], false, now)));
    this.recorder.event(
      claim,
      'Warning',
      'VolumeFailedOver',
      `${text}. Writes after ${until} may be only on ${spec.primary}`,
    );
  }
}

/** Returns the same object if it needs no change. A volume whose claim is gone keeps the time of that claim. */
function withClaimTime(volume: ReplicatedVolume, createdAt: string | undefined): ReplicatedVolume {
  const { annotations } = volume.metadata;
  if (createdAt === undefined || annotations?.[replicated.claimedAtAnnotation] === createdAt) return volume;
  const metadata = { ...volume.metadata, annotations: { ...annotations, [replicated.claimedAtAnnotation]: createdAt } };
  return { ...volume, metadata };
}
