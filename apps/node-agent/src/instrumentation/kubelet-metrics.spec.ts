import { createFakeRuntime } from '#runtime';
import { Registry } from '#telemetry';
import { FakeClock } from '#testing';
import { nodeStateMetrics } from '../metrics/node-state';
import { ProbeMetrics } from '../probes/probe-metrics';
import { AgentHarness } from '../testing/agent-harness';
import { formatFamilies } from './exposition';
import { KubeletMetrics } from './kubelet-metrics';
import { measuredRuntime } from './measured-runtime';

test('counts calls of the runtime, and failures', async () => {
  const clock = new FakeClock();
  const registry = new Registry();
  const fake = createFakeRuntime({ clock, random: () => 0 });
  const runtime = measuredRuntime(fake, clock, new KubeletMetrics(registry));
  await runtime.listContainers();
  await runtime.pullImage('image');
  await expect(runtime.containerStatus('gone')).rejects.toThrow('No such container');
  const lines = (await registry.metrics()).split('\n');
  for (const type of ['list_containers', 'pull_image', 'container_status']) {
    expect(lines).toContain(`kubelet_runtime_operations_total{operation_type="${type}"} 1`);
    expect(lines).toContain(`kubelet_runtime_operations_duration_seconds_count{operation_type="${type}"} 1`);
  }
  expect(lines.filter((line) => line.startsWith('kubelet_runtime_operations_errors_total'))).toEqual([
    'kubelet_runtime_operations_errors_total{operation_type="container_status"} 1',
  ]);
  await runtime.close();
});

test('an agent measures starts and syncs of pods, and relists', async () => {
  const metrics = new Registry();
  const harness = await new AgentHarness().start({}, { metrics });
  harness.cluster.add(harness.pod('web'));
  await harness.run(100);
  await harness.run(30_000);
  const text = await metrics.metrics();
  const valueOf = (name: string): number =>
    Number(
      text
        .split('\n')
        .find((line) => line.startsWith(`${name} `))
        ?.split(' ')[1],
    );
  expect(valueOf('kubelet_pod_start_duration_seconds_count')).toBe(1);
  expect(valueOf('kubelet_pod_worker_duration_seconds_count{operation_type="create"}')).toBe(1);
  expect(valueOf('kubelet_pod_worker_duration_seconds_count{operation_type="sync"}')).toBeGreaterThan(0);
  expect(valueOf('kubelet_pleg_relist_duration_seconds_count')).toBe(2);
  expect(valueOf('kubelet_pleg_relist_interval_seconds_sum')).toBe(30);
  await harness.stop();
});

test('counts each end of a container once', async () => {
  const metrics = new Registry();
  const harness = await new AgentHarness().start({}, { metrics });
  harness.cluster.add(harness.pod('web'));
  for (let crash = 0; crash < 2; crash++) {
    await harness.run(100);
    harness.runtime.exit('main', 139);
  }
  await harness.run(60_000);
  expect(await metrics.metrics()).toContain(
    'kubelet_terminated_containers_total{container_type="container",exit_code="139",reason="Error"} 2\n',
  );
  await harness.stop();
});

test('counts the results of probes until the pod is removed', () => {
  const metrics = new ProbeMetrics();
  const key = { podUid: 'u1', namespace: 'default', pod: 'web', container: 'main', type: 'Liveness' } as const;
  metrics.add(key, 'success', 0.02);
  metrics.add(key, 'success', 20);
  metrics.add(key, 'failure', 1);
  const text = formatFamilies(metrics.families());
  const labels = 'container="main",namespace="default",pod="web"';
  expect(text.split('\n').filter((line) => !line.includes('_bucket'))).toEqual([
    '# HELP prober_probe_duration_seconds [ALPHA] Duration in seconds for a probe response.',
    '# TYPE prober_probe_duration_seconds histogram',
    `prober_probe_duration_seconds_sum{${labels},probe_type="Liveness"} 20.02`,
    `prober_probe_duration_seconds_count{${labels},probe_type="Liveness"} 2`,
    '# HELP prober_probe_total [BETA] Cumulative number of a liveness, readiness or startup probe for a container by result.',
    '# TYPE prober_probe_total counter',
    `prober_probe_total{${labels},pod_uid="u1",probe_type="Liveness",result="successful"} 2`,
    `prober_probe_total{${labels},pod_uid="u1",probe_type="Liveness",result="failed"} 1`,
    '',
  ]);
  expect(text).toContain(`{${labels.replace(',namespace', ',le="0.025",namespace')},probe_type="Liveness"} 1\n`);
  metrics.forget('u1');
  expect(formatFamilies(metrics.families())).toBe('');
});

test('describes pods, volumes and certificates with the names of the kubelet', () => {
  const usage = { capacityBytes: 9, availableBytes: 4, usedBytes: 5, inodes: 3, inodesFree: 1, inodesUsed: 2 };
  const claim = { volume: 'data', namespace: 'default', claim: 'shared', isEphemeral: false, ...usage };
  const families = nodeStateMetrics({
    nodeName: 'n1',
    sandboxes: [{ state: 'ready' }, { state: 'not-ready' }],
    containers: [{ state: 'running' }, { state: 'running' }, { state: 'exited' }],
    claims: ['u1', 'u2'].map((podUid) => ({ podUid, ...claim })),
    volumes: [{ plugin: 'kubernetes.io/configmap', wanted: 2, mounted: 1 }],
    clientCertificateSeconds: Infinity,
    servingCertificateSeconds: 60,
    clientRenewalErrors: 0,
    servingRenewalErrors: 1,
  });
  const lines = formatFamilies(families)
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
  const ofClaim = '{namespace="default",persistentvolumeclaim="shared"}';
  expect(lines).toEqual([
    'kubelet_certificate_manager_client_expiration_renew_errors 0',
    'kubelet_certificate_manager_client_ttl_seconds +Inf',
    'kubelet_certificate_manager_server_ttl_seconds 60',
    'kubelet_node_name{node="n1"} 1',
    'kubelet_running_containers{container_state="exited"} 1',
    'kubelet_running_containers{container_state="running"} 2',
    'kubelet_running_pods 1',
    'kubelet_server_expiration_renew_errors 1',
    `kubelet_volume_stats_available_bytes${ofClaim} 4`,
    `kubelet_volume_stats_capacity_bytes${ofClaim} 9`,
    `kubelet_volume_stats_inodes${ofClaim} 3`,
    `kubelet_volume_stats_inodes_free${ofClaim} 1`,
    `kubelet_volume_stats_inodes_used${ofClaim} 2`,
    `kubelet_volume_stats_used_bytes${ofClaim} 5`,
    'volume_manager_total_volumes{plugin_name="kubernetes.io/configmap",state="desired_state_of_world"} 2',
    'volume_manager_total_volumes{plugin_name="kubernetes.io/configmap",state="actual_state_of_world"} 1',
  ]);
});
