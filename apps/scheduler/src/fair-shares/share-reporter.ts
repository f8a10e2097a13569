import { Inject, Injectable } from '@nestjs/common';
import { resources } from '#api';
import { type ControllerDependencies } from '#controller';
import { delay, formatTime } from '#machinery';
import { type Counter, metricsIn } from '#telemetry';
import { DEPENDENCIES } from '../tokens';
import { type TeamStatus } from './team-status';

const configMap = { namespace: 'kube-system', name: 'fair-shares' };
const CHECK_MS = 5_000;
/** Readers know by an older `updatedAt` that no scheduler shares the cluster any more. */
const REFRESH_MS = 60_000;
const MAX_LISTED_TEAMS = 200;

/** Shows the teams in metrics, and in the ConfigMap that the dashboard reads. */
@Injectable()
export class ShareReporter {
  private read: () => readonly TeamStatus[] = () => [];
  private readonly victims: Counter;

  constructor(@Inject(DEPENDENCIES) private readonly deps: ControllerDependencies) {
    this.gauge('weight', 'Weight of the team', ({ weight }) => weight);
    this.gauge('fair_share_ratio', 'Part of the cluster that the team may use', ({ fairShare }) => fairShare);
    this.gauge('dominant_share_ratio', 'Largest part of a resource that the team uses', (team) => team.dominantShare);
    this.gauge('pending_pods', 'Pods of the team that wait for a node', ({ pendingPods }) => pendingPods);
    const { counter, scraped } = metricsIn(deps.metrics);
    scraped(
      'scheduler_team_usage_ratio',
      "Part of each resource of the cluster that the team's pods request",
      ['team', 'resource'],
      (usage) => {
        usage.reset();
        for (const team of this.read())
          for (const [resource, ratio] of Object.entries(team.usage)) usage.set({ team: team.name, resource }, ratio);
      },
    );
    this.victims = counter(
      'scheduler_fair_share_victims_total',
      'Pods that were preempted for the share of another team',
    );
  }

  countVictims(count: number): void {
    this.victims.inc(count);
  }

  /** Reports until the signal aborts. Never rejects. */
  async run(read: () => readonly TeamStatus[], signal: AbortSignal): Promise<void> {
    const { client, clock, logger } = this.deps;
    this.read = read;
    let written = { teams: '', at: 0 };
    while (!signal.aborted) {
      const teams = JSON.stringify(read().slice(0, MAX_LISTED_TEAMS));
      try {
        if (teams !== written.teams || clock.monotonic() - written.at >= REFRESH_MS) {
          const data = { teams, updatedAt: formatTime(clock.now()) };
          const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: configMap, data };
          await client.patch(resources.configMaps, configMap, 'apply', object, {
            fieldManager: 'scheduler',
            force: true,
          });
          written = { teams, at: clock.monotonic() };
        }
      } catch (error) {
        if (!signal.aborted) logger.warn({ err: error }, 'cannot publish the fair shares');
      }
      // Rejects only if the signal aborts, which ends the loop.
      await delay(clock, CHECK_MS, signal).catch(() => undefined);
    }
    this.read = () => [];
  }

  private gauge(name: string, help: string, valueOf: (team: TeamStatus) => number): void {
    metricsIn(this.deps.metrics).scraped(`scheduler_team_${name}`, help, ['team'], (gauge) => {
      gauge.reset();
      for (const team of this.read()) gauge.set({ team: team.name }, valueOf(team));
    });
  }
}
