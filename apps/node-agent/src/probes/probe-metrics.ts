import { getOrCreate } from '#machinery';
import { type Family, type Sample } from '../instrumentation/exposition';
import { type ProbeResult } from './probe-state';

/** A probe of a container, whichever instance of the container runs. */
export interface ProbeKey {
  readonly podUid: string;
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly type: 'Liveness' | 'Readiness' | 'Startup';
}

const buckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const results = { success: 'successful', failure: 'failed', unknown: 'unknown' } as const;

interface Counts {
  readonly key: ProbeKey;
  readonly outcomes: Record<ProbeResult['outcome'], number>;
  /** How many successful probes took at most as long as each bucket says. */
  readonly durations: number[];
  seconds: number;
}

/** Counts the results of probes until their pod is removed. */
export class ProbeMetrics {
  private readonly pods = new Map<string, Map<string, Counts>>();

  add(key: ProbeKey, outcome: ProbeResult['outcome'], seconds: number): void {
    const pod = getOrCreate(this.pods, key.podUid, () => new Map<string, Counts>());
    const name = `${key.type} ${key.container}`;
    const counts = pod.get(name) ?? {
      key,
      outcomes: { success: 0, failure: 0, unknown: 0 },
      durations: buckets.map(() => 0),
      seconds: 0,
    };
    pod.set(name, counts);
    counts.outcomes[outcome]++;
    if (outcome !== 'success') return;
    counts.seconds += seconds;
    for (const [index, limit] of buckets.entries()) if (seconds <= limit) counts.durations[index]!++;
  }

  forget(podUid: string): void {
    this.pods.delete(podUid);
  }

  families(): readonly Family[] {
    const all = [...this.pods.values()].flatMap((pod) => [...pod.values()]);
    return [
      {
        name: 'prober_probe_total',
        type: 'counter',
        help: '[BETA] Cumulative number of a liveness, readiness or startup probe for a container by result.',
        samples: all.flatMap(({ key, outcomes }) =>
          (['success', 'failure', 'unknown'] as const)
            .filter((outcome) => outcomes[outcome] > 0)
            .map((outcome) => ({
              labels: { ...labelsOf(key), pod_uid: key.podUid, result: results[outcome] },
              value: outcomes[outcome],
            })),
        ),
      },
      {
        name: 'prober_probe_duration_seconds',
        type: 'histogram',
        help: '[ALPHA] Duration in seconds for a probe response.',
        samples: all.filter(({ outcomes }) => outcomes.success > 0).flatMap(histogramOf),
      },
    ];
  }
}

function histogramOf({ key, outcomes, durations, seconds }: Counts): Sample[] {
  const labels = labelsOf(key);
  return [
    ...durations.map((value, index): Sample => ({
      suffix: '_bucket',
      labels: { ...labels, le: String(buckets[index]) },
      value,
    })),
    { suffix: '_bucket', labels: { ...labels, le: '+Inf' }, value: outcomes.success },
    { suffix: '_sum', labels, value: seconds },
    { suffix: '_count', labels, value: outcomes.success },
  ];
}

function labelsOf({ type, container, pod, namespace }: ProbeKey): Readonly<Record<string, string>> {
  return { probe_type: type, container, pod, namespace };
}
