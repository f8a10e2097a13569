import path from 'node:path';
import { Inject, Injectable } from '@nestjs/common';
import { type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import { type EventRecorder } from '#controller';
import { measureDirectory } from '#host';
import {
  type Clock,
  controllerOf,
  type DeepReadonly,
  findCondition,
  formatBytes,
  formatKey,
  parseQuantity,
  quantityToNumber,
  waitAtMost,
  withCondition,
  withoutCondition,
} from '#machinery';
import { type Logger } from '#telemetry';
import { areWritersStopped, type ClaimDiskState, claimNameOf, isClaimOf, localPath } from '#volumes';
import { type NodeConfig } from '../../config';
import { NodePods } from '../../node/node-pods';
import { isCriticalPod, type PodObject } from '../../pod-model/pod-containers';
import { CLIENT, CLOCK, CONFIG, LOGGER, RECORDER } from '../../tokens';
import { readRecords, type UsedVolume } from '../../volumes/local-volumes';
import { mayWrite, type VolumeSpec } from '../../volumes/volume';
import { type PodWorker } from '../worker/pod-worker';
import {
  claimsToStop,
  type ClaimUse,
  type DiskLevel,
  hasGrown,
  nextClaimState,
  significantAmount,
} from './claim-verdicts';
import { immediateGraceSeconds, PodEvictor } from './pod-evictor';
import { ResourceMeter } from './resource-meter';

/** Just below the longest pause of `PressureEvictor`, which calls `check`. */
const periodMs = 9000;
/** Routine counts take at most this part of the time. */
const countingShare = 0.02;
/** An API or a runtime that hangs must not keep the node from protecting its disk. */
const patienceMs = 5000;

interface LocalClaim extends ClaimUse {
  /** `namespace/name` */
  readonly key: string;
  readonly directory: string;
  readonly isOnNodeDisk: boolean;
  /** Absent if the API does not respond, or no pod of this node uses the claim: a node may only read the claims of its pods. */
  readonly object?: DeepReadonly<PersistentVolumeClaim>;
}

/** Counts the files of `local-path` claims, gives claims the condition `localPath.condition`, and evicts writers that fill the disk. */
@Injectable()
export class ClaimEvictor {
  private claims: readonly LocalClaim[] = [];
  private readonly startedAt: number;
  private areClaimsToBlame = true;
  private dueAt = 0;
  private countedLevels: readonly DiskLevel[] = [];
  private baselineLevels: readonly DiskLevel[] = [];
  /** The check in progress. It never rejects. */
  running: Promise<unknown> | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly pods: NodePods<PodWorker>,
    private readonly meter: ResourceMeter,
    private readonly evictor: PodEvictor,
  ) {
    this.startedAt = clock.now();
  }

  /** Whether claims have filled the disk, and their writers are stopped. */
  get hasStoppedFillers(): boolean {
    return this.areClaimsToBlame && this.claims.some(({ state }) => areWritersStopped(state));
  }

  /** Counts if that is due, or if a low disk has lost space. Concurrent calls share one check. */
  async check(levels: readonly DiskLevel[]): Promise<void> {
    const hasFallen = levels.some(({ available, margin, threshold }, index) => {
      const before = this.countedLevels[index]?.available ?? Infinity;
      const hasCrossed = available < threshold && before >= threshold;
      return hasCrossed || (available < margin && before - available >= significantAmount(threshold));
    });
    if (hasFallen || this.clock.monotonic() >= this.dueAt)
      this.running ??= this.logged(this.count(levels)).finally(() => (this.running = undefined));
    await this.running;
  }

  private async count(levelsBefore: readonly DiskLevel[]): Promise<void> {
    const records = Object.values(await readRecords(this.config.directory));
    const objects = await Promise.all(records.map((record) => this.attempt(this.fetch(record))));
    const start = this.clock.monotonic();
    const claims: LocalClaim[] = [];
    for (const [index, record] of records.entries()) claims.push(...(await this.measure(record, objects[index])));
    this.dueAt = start + Math.max(periodMs, (this.clock.monotonic() - start) / countingShare);
    this.countedLevels = levelsBefore;
    // The disk may have become low during the count.
    const levels = claims.length === 0 ? levelsBefore : await this.meter.diskLevels(await this.meter.observe());
    const onDisk = claims.filter(({ isOnNodeDisk }) => isOnNodeDisk);
    const stopping = levels.flatMap((level, index) => {
      const taken = (this.baselineLevels[index] ?? level).available - level.available;
      return level.available < level.margin ? claimsToStop(onDisk, level, taken) : [];
    });
    if (stopping.length > 0 && this.baselineLevels.length > 0 && !this.hasStoppedFillers)
      this.areClaimsToBlame = stopping.some((claim) => levels.some((level) => hasGrown(claim, level)));
    const isLow = levels.some(({ available, margin }) => available < margin);
    const keepsBaselines = isLow && stopping.length === 0 && this.baselineLevels.length > 0;
    if (!keepsBaselines) this.baselineLevels = levels;
    this.claims = claims.map((claim) => ({
      ...claim,
      baseline: keepsBaselines ? claim.baseline : claim.used,
      state: nextClaimState(claim, isLow, stopping.includes(claim)),
    }));
    const stopped = this.claims.filter(({ directory }) => stopping.some((claim) => claim.directory === directory));
    const work = [...this.claims.map((claim) => this.report(claim)), ...stopped.flatMap((claim) => this.stop(claim))];
    await Promise.all(work.map((one) => this.attempt(one)));
  }

  private async fetch({ claim }: UsedVolume): Promise<LocalClaim['object']> {
    if (claim === undefined || !this.pods.current().some((pod) => volumesOf(pod, claim.name).length > 0))
      return undefined;
    const [namespace = '', name = ''] = claim.name.split('/');
    return this.client.get(resources.persistentVolumeClaims, { namespace, name });
  }

  private async measure(record: UsedVolume, object: LocalClaim['object']): Promise<LocalClaim[]> {
    const { claim, location, size, deletedAt, formerClaims } = record;
    if (!claim || !location || deletedAt || formerClaims?.includes(claim.uid)) return [];
    const directory = path.resolve(this.config.directory, location);
    const used = await measureDirectory(directory);
    if (used === undefined || (object && object.metadata?.uid !== claim.uid)) return [];
    const known = this.claims.find((one) => one.directory === directory);
    const sizeBytes = quantityToNumber(
      parseQuantity(object?.status?.capacity?.storage ?? known?.sizeBytes ?? size ?? 0),
    );
    const isNew = Date.parse(claim.createdAt ?? '') >= this.startedAt;
    // The condition carries the state through a restart of the agent.
    const reported = findCondition(object?.status, localPath.condition)?.reason as ClaimDiskState | undefined;
    const { baseline, state } = known ?? { baseline: isNew ? { usedBytes: 0, inodesUsed: 0 } : used, state: reported };
    const isOnNodeDisk = await this.meter.isOnNodeDisk(directory);
    return [{ key: claim.name, directory, isOnNodeDisk, object, used, sizeBytes, baseline, state }];
  }

  private async report(claim: LocalClaim): Promise<void> {
    const [{ object, state: reason }, type] = [claim, localPath.condition];
    const [old, message] = [findCondition(object?.status, type), this.describe(claim)];
    if (object === undefined || old?.message === (reason && message)) return;
    if (reason && reason !== old?.reason) this.recorder.event(object, 'Warning', reason, message);
    const conditions = reason
      ? withCondition(object.status, { type, status: 'True', reason, message }, this.clock.now())
      : withoutCondition(object.status, type);
    const next = { ...object, status: { ...object.status, conditions } };
    await this.client.update(resources.persistentVolumeClaims, next, { subresource: 'status' });
  }

  private stop(claim: LocalClaim): Promise<void>[] {
    const verdict = { reason: 'Evicted', message: this.describe(claim), isDisruption: true };
    return this.pods.all().map(async ({ current: pod, isAdmitted, isMissingVolumes }) => {
      const isWriter = volumesOf(pod, claim.key).some((volume) => mayWrite(pod, volume));
      if (!isWriter || !isAdmitted || isMissingVolumes || isCriticalPod(pod)) return;
      await this.evictor.evict(pod, 'nodefs.available', verdict, immediateGraceSeconds);
      // A generic ephemeral volume lasts as long as its pod, and each replacement would add another.
      if (controllerOf(pod) === undefined || !isClaimOf(claim.object ?? {}, pod)) return;
      const { namespace = '', name = '', uid } = pod.metadata ?? {};
      await this.client.delete(resources.pods, { namespace, name }, { preconditions: { uid } });
    });
  }

  private describe({ key, used, sizeBytes, directory, state }: LocalClaim): string {
    const files = state === 'StoppedOnFullDisk' ? ` (${used.inodesUsed} inodes)` : '';
    const use = `The claim ${key} of ${formatBytes(sizeBytes)} holds ${formatBytes(used.usedBytes)}${files}`;
    const stop = areWritersStopped(state)
      ? ' That disk is nearly full, so the pods that write to the claim are stopped.'
      : '';
    return `${use} in ${directory} on ${this.config.nodeName}.${stop}`;
  }

  private attempt<T>(work: Promise<T>): Promise<T | undefined> {
    return waitAtMost(this.clock, patienceMs, this.logged(work));
  }

  private logged<T>(work: Promise<T>): Promise<T | undefined> {
    return work.catch((error: unknown) => {
      this.logger.warn({ err: error }, 'cannot check the size of claims');
      return undefined;
    });
  }
}

function volumesOf(pod: PodObject, claimKey: string): VolumeSpec[] {
  const { namespace = '' } = pod.metadata ?? {};
  return (pod.spec?.volumes ?? []).filter((one) => formatKey(namespace, claimNameOf(pod, one) ?? '') === claimKey);
}
