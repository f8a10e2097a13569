import { type Pod } from '#api';
import { created, updated } from '../common/strategy.fixture';
import { pods } from './pods';

const body = { metadata: { name: 'a' }, spec: { containers: [{ name: 'main', image: 'app:1' }] } };

describe('new pods', () => {
  it('are pending, whatever status the client sets', () => {
    const pod = created(pods, { ...body, status: { phase: 'Running', podIP: '10.0.0.1' } });
    expect(pod.status).toEqual({ phase: 'Pending', qosClass: 'BestEffort' });
  });

  it('are guaranteed if they have only limits', () => {
    const container = { ...body.spec.containers[0], resources: { limits: { cpu: '1', memory: '1Gi' } } };
    expect(created(pods, { ...body, spec: { containers: [container] } }).status?.qosClass).toBe('Guaranteed');
  });

  it('get the AppArmor profile that an old annotation selects', () => {
    const annotations = { 'container.apparmor.security.beta.kubernetes.io/main': 'localhost/web' };
    const pod = created(pods, { ...body, metadata: { name: 'a', annotations } });
    expect(pod.spec?.containers[0]?.securityContext).toEqual({
      appArmorProfile: { type: 'Localhost', localhostProfile: 'web' },
    });
  });

  it('report that scheduling gates block them', () => {
    const pod = created(pods, { ...body, spec: { ...body.spec, schedulingGates: [{ name: 'g' }] } });
    expect(pod.status?.conditions).toMatchObject([
      { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated' },
    ]);
  });

  it('have the values of matchLabelKeys and mismatchLabelKeys in their selectors', () => {
    const keys = { matchLabelKeys: ['revision', 'absent'], topologyKey: 'zone' };
    const term = { ...keys, mismatchLabelKeys: ['tenant'], labelSelector: { matchLabels: { app: 'web' } } };
    const constraint = { ...keys, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', labelSelector: {} };
    const { spec } = created(pods, {
      metadata: { name: 'a', labels: { revision: '7', tenant: 'x' } },
      spec: {
        ...body.spec,
        affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
        topologySpreadConstraints: [constraint],
      },
    });
    const revision = { key: 'revision', operator: 'In', values: ['7'] };
    const tenant = { key: 'tenant', operator: 'NotIn', values: ['x'] };
    expect(spec?.topologySpreadConstraints?.[0]?.labelSelector).toEqual({ matchExpressions: [revision] });
    const [added] = spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    expect(added?.labelSelector).toEqual({ matchLabels: { app: 'web' }, matchExpressions: [revision, tenant] });
  });

  it('lose fields of disabled features', () => {
    const container = { ...body.spec.containers[0], lifecycle: { stopSignal: 'SIGUSR1' } };
    expect(created(pods, { ...body, spec: { containers: [container] } }).spec?.containers[0]).not.toHaveProperty(
      'lifecycle',
    );
  });
});

test('a negative grace period is one second', () => {
  const pod = created(pods, { ...body, spec: { ...body.spec, terminationGracePeriodSeconds: -1 } });
  expect(pod.spec?.terminationGracePeriodSeconds).toBe(1);
  const after = updated(pods, pod, ({ spec }) => (spec!.terminationGracePeriodSeconds = -2));
  expect(after.spec?.terminationGracePeriodSeconds).toBe(1);
});

describe('subresources of pods', () => {
  const old: Pod = {
    ...created(pods, body),
    metadata: { name: 'a', resourceVersion: '1', labels: { a: 'b' }, deletionTimestamp: '2026-01-01T00:00:00Z' },
  };

  it('status keeps the deletion timestamp and the QoS class', () => {
    const pod = updated(
      pods,
      old,
      (object) => {
        delete object.metadata?.deletionTimestamp;
        object.metadata!.ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: 'n', uid: 'u' }];
        object.status = { phase: 'Running' };
      },
      'status',
    );
    expect(pod.metadata).toEqual(old.metadata);
    expect(pod.status).toEqual({ phase: 'Running', qosClass: 'BestEffort' });
  });

  it('ephemeralcontainers changes only ephemeral containers', () => {
    const pod = updated(
      pods,
      old,
      (object) => {
        object.spec!.ephemeralContainers = [{ name: 'debug', image: 'sh' }];
        object.spec!.activeDeadlineSeconds = 5;
        object.metadata = { name: 'a', resourceVersion: '2', labels: { changed: 'yes' } };
      },
      'ephemeralcontainers',
    );
    expect(pod.spec).toEqual({ ...old.spec, ephemeralContainers: [{ name: 'debug', image: 'sh' }] });
    expect(pod.metadata).toMatchObject({ labels: { a: 'b' }, resourceVersion: '2' });
  });

  it('resize changes only resources', () => {
    const resources = { requests: { cpu: '2' } };
    const pod = updated(
      pods,
      old,
      (object) => {
        Object.assign(object.spec!.containers[0]!, { image: 'other', resources });
        object.spec!.nodeName = 'n';
      },
      'resize',
    );
    expect(pod.spec).toEqual({ ...old.spec, containers: [{ ...old.spec!.containers[0], resources }] });
  });
});

describe('grace period of a deletion', () => {
  it.each<[string, Pod, number | undefined, number]>([
    ['is 0 for a pod without a node', { spec: { containers: [] } }, 60, 0],
    ["is the pod's", { spec: { containers: [], nodeName: 'n', terminationGracePeriodSeconds: 7 } }, undefined, 7],
    ["is the client's", { spec: { containers: [], nodeName: 'n', terminationGracePeriodSeconds: 7 } }, 2, 2],
    [
      'is at least a second',
      { spec: { containers: [], nodeName: 'n', terminationGracePeriodSeconds: -1 } },
      undefined,
      1,
    ],
    ['is 0 for a terminated pod', { spec: { containers: [], nodeName: 'n' }, status: { phase: 'Failed' } }, 9, 0],
  ])('%s', (_name, pod, requested, seconds) => {
    expect(pods.gracefulDeletion?.gracePeriodSeconds(pod, requested)).toBe(seconds);
  });
});
