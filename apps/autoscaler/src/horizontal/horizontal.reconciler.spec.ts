import { type Pod, type V2HorizontalPodAutoscalerBehavior, type V2MetricSpec, resources } from '#api';
import { apiError } from '#testing';
import { type UsageReport } from '#bus/usage';
import { AutoscalingLab, autoscaler } from './autoscaling.fixture';

const cpu: V2MetricSpec = {
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } },
};
const succeeded = "AbleToScale=True SucceededGetScale: the HPA controller was able to get the target's current scale";

describe('a HorizontalPodAutoscaler', () => {
  it('adds replicas if the usage is above its target', async () => {
    const lab = new AutoscalingLab().runPods(2, 80);
    await lab.pass(14);
    expect(lab.replicas).toBe(2);
    await lab.pass(1);
    expect(lab.replicas).toBe(4);
    expect(lab.status).toMatchObject({
      currentReplicas: 2,
      desiredReplicas: 4,
      lastScaleTime: '2026-01-01T00:00:15Z',
      currentMetrics: [
        { type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: 80, averageValue: '80m' } } },
      ],
    });
    expect(lab.conditions).toEqual([
      'AbleToScale=True SucceededRescale: the HPA controller was able to update the target scale to 4',
      'ScalingActive=True ValidMetricFound: the HPA was able to successfully calculate a replica count from cpu resource utilization (percentage of request)',
      'ScalingLimited=False DesiredWithinRange: the desired count is within the acceptable range',
    ]);
    expect(lab.cluster.events).toEqual([
      'Normal SuccessfulRescale HorizontalPodAutoscaler/web: New size: 4; reason: cpu resource utilization (percentage of request) above target',
    ]);
    lab.stop();
    expect(lab.cluster.clock.pending).toBe(0);
  });

  it('removes replicas once all recommendations of the last five minutes are lower', async () => {
    const lab = new AutoscalingLab().runPods(4, 10);
    await lab.pass();
    expect(lab.conditions[0]).toBe(
      'AbleToScale=True ScaleDownStabilized: recent recommendations were higher than current one, applying the highest recent recommendation',
    );
    for (let passes = 0; passes < 19; passes++) await lab.pass();
    expect(lab.replicas).toBe(4);
    await lab.pass();
    await lab.pass();
    expect(lab.replicas).toBe(1);
    expect(lab.cluster.events).toEqual([
      'Normal SuccessfulRescale HorizontalPodAutoscaler/web: New size: 1; reason: All metrics below target',
    ]);
  });

  it('writes its status only if it has changed', async () => {
    const lab = new AutoscalingLab().runPods(2, 50);
    await lab.pass();
    expect(lab.cluster.takeWrites()).toEqual(['update horizontalpodautoscalers.autoscaling/status default/web']);
    await lab.pass();
    expect(lab.cluster.takeWrites()).toEqual([]);
  });

  it.each([
    [12, 10, 'Current number of replicas above Spec.MaxReplicas'],
    [1, 2, 'Current number of replicas below Spec.MinReplicas'],
  ])('changes %i replicas to %i without metrics', async (current, next, reason) => {
    const lab = new AutoscalingLab({ minReplicas: 2 }).runPods(current);
    lab.usage = undefined;
    await lab.pass();
    expect(lab.replicas).toBe(next);
    expect(lab.cluster.events[0]).toContain(`New size: ${next}; reason: ${reason}`);
  });

  it('leaves a target without replicas alone', async () => {
    const lab = new AutoscalingLab();
    await lab.pass();
    expect(lab.replicas).toBe(0);
    expect(lab.conditions).toEqual([
      succeeded,
      'ScalingActive=False ScalingDisabled: scaling is disabled since the replica count of the target is zero',
    ]);
  });

  it('scales to and from zero replicas by a metric that needs no pods', async () => {
    const queue: V2MetricSpec = {
      type: 'External',
      external: { metric: { name: 'queue' }, target: { type: 'Value', value: '10' } },
    };
    const rules = { stabilizationWindowSeconds: 0, policies: [{ type: 'Pods', value: 4, periodSeconds: 15 }] };
    const behavior = { scaleUp: rules, scaleDown: rules };
    const lab = new AutoscalingLab({ minReplicas: 0, metrics: [queue], behavior });
    lab.external = { queue: ['0'] };
    await lab.pass();
    expect(lab.replicas).toBe(0);
    lab.external = { queue: ['25'] };
    await lab.pass();
    expect(lab.replicas).toBe(3);
    lab.runPods(3);
    lab.external = { queue: ['0'] };
    await lab.pass();
    expect(lab.replicas).toBe(0);
  });

  it('remembers nothing of its last term as leader', async () => {
    const lab = new AutoscalingLab().runPods(4, 10);
    for (let passes = 0; passes < 15; passes++) await lab.pass();
    lab.restart();
    for (let passes = 0; passes < 15; passes++) await lab.pass();
    expect(lab.replicas).toBe(4);
  });
});

describe('if something fails, a HorizontalPodAutoscaler explains', () => {
  it('that there are no metrics', async () => {
    const lab = new AutoscalingLab().runPods(2);
    lab.usage = undefined;
    await lab.pass();
    const cause =
      'failed to get cpu utilization: unable to get metrics for resource cpu: unable to fetch metrics from resource metrics API: the server could not find the requested resource (get pods.metrics.k8s.io)';
    expect(lab.conditions).toEqual([
      succeeded,
      `ScalingActive=False FailedGetResourceMetric: the HPA was unable to compute the replica count: ${cause}`,
    ]);
    expect(lab.status).toMatchObject({ currentReplicas: 2, desiredReplicas: 0, currentMetrics: [{ type: '' }] });
    expect(lab.cluster.events).toEqual([
      `Warning FailedGetResourceMetric HorizontalPodAutoscaler/web: ${cause}`,
      `Warning FailedComputeMetricsReplicas HorizontalPodAutoscaler/web: invalid metrics (1 invalid out of 1), first error is: failed to get cpu resource metric value: ${cause}`,
    ]);
  });

  it.each([
    [{ kind: 'Deployment', apiVersion: 'apps/v1', name: 'gone' }, 'deployments.apps "gone" not found'],
    [{ kind: 'Deploymen', apiVersion: 'apps/v1', name: 'web' }, 'no matches for kind "Deploymen" in group "apps"'],
    [{ kind: 'Web', apiVersion: 'example.com/v1', name: 'web' }, 'no matches for kind "Web" in group "example.com"'],
  ])('that its target %j does not exist', async (scaleTargetRef, cause) => {
    const lab = new AutoscalingLab({ scaleTargetRef });
    await lab.pass();
    const message = `the HPA controller was unable to get the target's current scale: ${cause}`;
    expect(lab.conditions).toEqual([`AbleToScale=False FailedGetScale: ${message}`]);
    expect(lab.cluster.events).toEqual([`Warning FailedGetScale HorizontalPodAutoscaler/web: ${cause}`]);
  });

  it('that another one selects the same pods', async () => {
    const lab = new AutoscalingLab().runPods(2, 80);
    lab.cluster.add(autoscaler('other'));
    await lab.pass();
    await lab.pass();
    expect(lab.conditions[1]).toBe(
      'ScalingActive=False AmbiguousSelector: pods by selector app=web are controlled by multiple HPAs: [default/other default/web]',
    );
    const { replicas } = lab;
    lab.cluster.remove(resources.horizontalPodAutoscalers, 'default/other');
    await lab.pass();
    expect(lab.conditions[1]).toContain('ScalingActive=True');
    expect(replicas).toBeLessThanOrEqual(4);
  });

  it('that it cannot change the replicas', async () => {
    const lab = new AutoscalingLab().runPods(2, 80);
    const { raw } = lab;
    Object.assign(lab, {
      raw: (call: Parameters<typeof raw>[0]) =>
        call.method === 'PUT' ? Promise.reject(apiError(403, 'Forbidden', 'no')) : raw(call),
    });
    await lab.pass();
    expect(lab.replicas).toBe(2);
    expect(lab.conditions[0]).toBe(
      'AbleToScale=False FailedUpdateScale: the HPA controller was unable to update the target scale: no',
    );
    expect(lab.cluster.events[0]).toBe(
      'Warning FailedRescale HorizontalPodAutoscaler/web: New size: 4; reason: cpu resource utilization (percentage of request) above target; error: no',
    );
  });
});

describe('with several metrics, a HorizontalPodAutoscaler', () => {
  const queue: V2MetricSpec = {
    type: 'External',
    external: { metric: { name: 'queue' }, target: { type: 'AverageValue', averageValue: '10' } },
  };

  it('follows the one that calls for the most replicas', async () => {
    const lab = new AutoscalingLab({ metrics: [cpu, queue] }).runPods(2, 80);
    lab.external = { queue: ['20', '41'] };
    await lab.pass();
    expect(lab.replicas).toBe(4);
    expect(lab.conditions[1]).toContain('external metric queue(nil)');
    expect(lab.conditions[2]).toContain('ScalingLimited=True ScaleUpLimit');
    expect(lab.status?.currentMetrics?.[1]).toEqual({
      type: 'External',
      external: { metric: { name: 'queue' }, current: { averageValue: '30500m' } },
    });
  });

  it.each([
    [80, 4, 'ScalingActive=True ValidMetricFound'],
    [10, 2, 'ScalingActive=False FailedGetExternalMetric'],
  ])('one of which fails, only scales up (%i%% CPU: %i replicas)', async (usage, replicas, condition) => {
    const lab = new AutoscalingLab({ metrics: [queue, cpu] }).runPods(2, usage);
    await lab.pass();
    expect(lab.replicas).toBe(replicas);
    expect(lab.conditions[1]).toContain(condition);
    expect(lab.cluster.events[0]).toContain('Warning FailedGetExternalMetric');
  });
});

describe('if this application serves metrics.k8s.io, a HorizontalPodAutoscaler', () => {
  const nodes = ['a', 'b'];
  const labWithAgents = (behavior?: V2HorizontalPodAutoscalerBehavior) => {
    const lab = new AutoscalingLab({ behavior }).runPods(2);
    for (const [index, node] of nodes.entries()) {
      const place = (pod: Pod): unknown =>
        Object.assign(pod.metadata!, { uid: `u${index}` }) && (pod.spec!.nodeName = node);
      lab.cluster.edit(resources.pods, `default/web-${index}`, place);
    }
    const service = { namespace: 'kube-system', name: 'nestor-metrics' };
    const spec = {
      group: 'metrics.k8s.io',
      version: 'v1beta1',
      groupPriorityMinimum: 100,
      versionPriority: 100,
      service,
    };
    const metadata = { name: 'v1beta1.metrics.k8s.io' };
    lab.cluster.add({ apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', metadata, spec } as object);
    return lab;
  };
  /** Reports of both agents and a pass, 15 seconds later. @param seconds CPU time of each pod since its start */
  const pass = async (lab: AutoscalingLab, seconds: readonly (number | undefined)[]): Promise<void> => {
    const time = lab.cluster.clock.now() + 15_000;
    for (const [index, node] of nodes.entries()) {
      const used = seconds[index];
      if (used === undefined) continue;
      const usage = { time, startTime: time - 600_000, cpuNanoseconds: used * 1e9, workingSetBytes: 1 << 20 };
      const pod = { namespace: 'default', pod: `web-${index}`, podUid: `u${index}`, container: 'main' };
      const report: UsageReport = { node, machine: usage, containers: [{ ...pod, ...usage }] };
      lab.ownUsage.add(report);
    }
    await lab.pass();
  };

  it('reads the usage from memory', async () => {
    const lab = labWithAgents();
    await pass(lab, [100, 100]);
    expect(lab.conditions[1]).toContain('no metrics returned from resource metrics API');
    await pass(lab, [101.2, 101.2]);
    expect(lab.status?.currentMetrics?.[0]?.resource?.current).toEqual({ averageUtilization: 80, averageValue: '80m' });
    expect(lab.replicas).toBe(4);
    expect(lab.requests).toEqual([]);
  });

  it('does not scale by the counters of restarted containers or the last reports of silent agents', async () => {
    const lab = labWithAgents({ scaleDown: { stabilizationWindowSeconds: 0 } });
    await pass(lab, [100, 100]);
    await pass(lab, [3, 3]);
    expect(lab.conditions[1]).toContain('FailedGetResourceMetric');
    await pass(lab, [3.7, 3.7]);
    expect(lab.conditions[1]).toContain('ValidMetricFound');
    for (let silent = 0; silent < 4; silent++) await pass(lab, [undefined, undefined]);
    expect(lab.conditions[1]).toContain('FailedGetResourceMetric');
    expect(lab.replicas).toBe(2);
  });
});
