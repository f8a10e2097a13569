import { Injectable } from '@nestjs/common';
import { resources } from '#api';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { findCondition, parseKey, withCondition, withoutCondition } from '#machinery';
import { metricsIn } from '#telemetry';
import { findVolumeProblems, summarizeAdvice, summarizeWithEvidence } from '#diagnosis';
import { copyAgeMs, replicated, type ReplicatedVolume } from '#volumes/replicated';
import { VolumeCache } from './volume-cache';

/** Shows the state of replicated volumes in metrics, and in a condition of their claims. */
@Injectable()
export class VolumeReporter {
  constructor(
    private readonly cache: VolumeCache,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {
    const { metrics, clock } = dependencies;
    const help = 'Age of each copy of a replicated volume; +Inf for a standby that has no copy yet';
    const labels = ['namespace', 'persistentvolumeclaim', 'node', 'role'];
    metricsIn(metrics).scraped('nestor_volume_copy_age_seconds', help, labels, (gauge) => {
      gauge.reset();
      for (const { spec, status } of cache.list().filter((volume) => cache.claimOf(volume))) {
        const { namespace, name: persistentvolumeclaim } = parseKey(spec.claim);
        gauge.set({ namespace, persistentvolumeclaim, node: spec.primary, role: 'primary' }, 0);
        for (const node of spec.standbys) {
          const ageMs = copyAgeMs(status.copies[node], cache.isReady(node), clock.now());
          gauge.set({ namespace, persistentvolumeclaim, node, role: 'standby' }, ageMs / 1000);
        }
      }
    });
  }

  async report(volume: ReplicatedVolume): Promise<void> {
    const { client, clock } = this.dependencies;
    const type = replicated.claimCondition;
    const claim = this.cache.claimOf(volume);
    const pools = this.cache.listPools().map(({ metadata }) => metadata.name);
    const { isReady, lineage } = this.cache;
    const [problem] = findVolumeProblems(volume, { isReady, now: clock.now(), pools, lineage });
    const message = problem && summarizeWithEvidence(problem) + replicated.nextStepMark + summarizeAdvice(problem);
    if (claim === undefined || findCondition(claim.status, type)?.message === message) return;
    const conditions = problem
      ? withCondition(claim.status, { type, status: 'True', reason: problem.reason, message }, clock.now())
      : withoutCondition(claim.status, type);
    const next = { ...claim, status: { ...claim.status, conditions } };
    await client.update(resources.persistentVolumeClaims, next, { subresource: 'status' });
  }
}
