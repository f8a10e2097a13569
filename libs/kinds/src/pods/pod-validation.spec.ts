import { type Container, type Pod, type PodSpec } from '#api';
import { formatFieldError } from '#machinery';
import { updateProblemsOf } from '../common/strategy.fixture';
import { setPodDefaults } from './pod-defaults';
import { validateEphemeralContainersUpdate } from './pod-subresources-validation';
import { pods } from './pods';
import { validateResize } from './resize-validation';
import { validatePodUpdate } from './pod-update-validation';
import { validatePodCreate } from './pod-validation';
import { podWarnings } from './pod-warnings';

/** A valid pod with some changes. */
function podWith(spec: Partial<PodSpec>, container: Partial<Container> = {}): Pod {
  const pod: Pod = {
    metadata: { name: 'p', namespace: 'default' },
    spec: { containers: [{ name: 'main', image: 'app:1', ...container }], ...spec },
  };
  setPodDefaults(pod);
  return pod;
}

function problems(pod: Pod): string[] {
  return validatePodCreate(pod).map(formatFieldError);
}

const volume = { name: 'v', emptyDir: {} };

describe('validatePodCreate', () => {
  it('accepts a plain pod', () => {
    expect(problems(podWith({}))).toEqual([]);
  });

  it.each<[string, Partial<PodSpec>, Partial<Container>, string[]]>([
    ['no containers', { containers: [] }, {}, ['spec.containers: Required value']],
    [
      'a name that is not a DNS label',
      {},
      { name: 'Bad' },
      ['spec.containers[0].name: Invalid value: "Bad": a lowercase RFC 1123 label'],
    ],
    [
      'a port out of range',
      {},
      { ports: [{ containerPort: 70_000 }] },
      ['spec.containers[0].ports[0].containerPort: Invalid value: 70000: must be between 1 and 65535, inclusive'],
    ],
    [
      'pod-level requests below the requests of a container with its sidecar',
      {
        initContainers: [
          { name: 'proxy', image: 'proxy:1', restartPolicy: 'Always', resources: { requests: { memory: '512Mi' } } },
        ],
        resources: { requests: { memory: '1Gi' } },
      },
      { resources: { requests: { memory: '768Mi' } } },
      [
        'spec.resources.requests[memory]: Invalid value: "1Gi": must be greater than or equal to aggregate container requests of 1280Mi',
      ],
    ],
    [
      'a subPath that leads out of its volume',
      { volumes: [volume] },
      { volumeMounts: [{ name: 'v', mountPath: '/d', subPath: '../../etc' }] },
      ['spec.containers[0].volumeMounts.subPath: Invalid value: "../../etc": must not contain \'..\''],
    ],
    [
      'variables from files that containers cannot create',
      { volumes: [{ name: 'v', secret: { secretName: 's' } }] },
      {
        env: ['v', 'w'].map((volumeName) => ({
          name: 'A',
          valueFrom: { fileKeyRef: { volumeName, path: 'env', key: volumeName === 'v' ? 'A' : 'A=' } },
        })),
      },
      [
        'spec.containers[0].env[1].valueFrom.fileKeyRef.key: Invalid value: "A=": a valid environment variable name',
        'spec.containers[0].env[0].valueFrom.fileKeyRef.volumeName: Invalid value: "v": referenced volume must be of type emptyDir',
        'spec.containers[0].env[1].valueFrom.fileKeyRef.volumeName: Not found: "w"',
      ],
    ],
    [
      'a host path with ..',
      { volumes: [{ name: 'v', hostPath: { path: '/data/../etc' } }] },
      {},
      ['spec.volumes[0].hostPath.path: Invalid value: "/data/../etc": must not contain \'..\''],
    ],
    [
      'a key that leads out of its volume',
      { volumes: [{ name: 'v', configMap: { name: 'c', items: [{ key: 'k', path: 'a/../../b' }] } }] },
      {},
      ['spec.volumes[0].configMap.items[0].path: Invalid value: "a/../../b": must not contain \'..\''],
    ],
    [
      'a mount of a missing volume',
      {},
      { volumeMounts: [{ name: 'v', mountPath: '/d' }] },
      ['spec.containers[0].volumeMounts[0].name: Not found: "v"'],
    ],
    [
      'a volume with two sources, and mounts of it',
      { volumes: [{ ...volume, hostPath: { path: '/x' } }] },
      { volumeMounts: [{ name: 'v', mountPath: '/d' }] },
      [
        'spec.volumes[0].hostPath: Forbidden: may not specify more than 1 volume type',
        'spec.containers[0].volumeMounts[0].name: Not found: "v"',
      ],
    ],
    [
      'no handler in a probe',
      {},
      { livenessProbe: {} },
      ['spec.containers[0].livenessProbe: Required value: must specify a handler type'],
    ],
    [
      'lifecycle hooks of an init container',
      { initContainers: [{ name: 'i', image: 'x', lifecycle: { preStop: { exec: { command: ['x'] } } } }] },
      {},
      ['spec.initContainers[0].lifecycle: Forbidden: may not be set for init containers without restartPolicy=Always'],
    ],
    [
      'a host port that differs from the container port on the host network',
      { hostNetwork: true },
      { ports: [{ containerPort: 1, hostPort: 2 }] },
      ['spec.containers[0].ports[0].hostPort: Invalid value: 2: must match `containerPort` when `hostNetwork` is true'],
    ],
    [
      'a toleration without a key and operator',
      { tolerations: [{ operator: 'Equal' }] },
      {},
      ['spec.tolerations[0].operator: Invalid value: "Equal": operator must be Exists when `key` is empty'],
    ],
    [
      'no nameserver',
      { dnsPolicy: 'None' },
      {},
      ['spec.dnsConfig: Required value: must provide `dnsConfig` when `dnsPolicy` is None'],
    ],
    [
      'ephemeral containers of a new pod',
      { ephemeralContainers: [{ name: 'd', image: 'x' }] },
      {},
      ['spec.ephemeralContainers: Forbidden: cannot be set on create'],
    ],
  ])('rejects %s', (_, spec, container, expected) => {
    const found = problems(podWith(spec, container));
    expect(found).toHaveLength(expected.length);
    expected.forEach((text, index) => expect(found[index]).toContain(text));
  });

  it('accepts probes of sidecars', () => {
    const probe = { tcpSocket: { port: 80 } };
    const sidecar = { name: 's', image: 'x', restartPolicy: 'Always', startupProbe: probe };
    expect(problems(podWith({ initContainers: [sidecar] }))).toEqual([]);
  });
});

describe('validatePodUpdate', () => {
  const old = podWith({ tolerations: [{ key: 'a', operator: 'Exists' }] });
  const update = (change: (spec: PodSpec) => void, before = old): string[] => {
    const pod = structuredClone(before);
    change(pod.spec as PodSpec);
    return validatePodUpdate(pod, before).map(formatFieldError);
  };

  it.each<[string, (spec: PodSpec) => void]>([
    ['an image', (spec) => ((spec.containers[0] as Container).image = 'app:2')],
    ['a deadline', (spec) => (spec.activeDeadlineSeconds = 5)],
    ['an added toleration', (spec) => spec.tolerations?.push({ key: 'b', operator: 'Exists' })],
  ])('accepts %s', (_, change) => {
    expect(update(change)).toEqual([]);
  });

  it('shows a diff of the internal specs', () => {
    const [text = ''] = update((spec) => (spec.nodeName = 'n'));
    expect(text).toContain('spec: Forbidden: pod updates may not change fields other than');
    expect(text).toContain('- "NodeName": "",\n+ "NodeName": "n",\n');
  });

  it.each<[string, (spec: PodSpec) => void, string]>([
    ['another container', (spec) => spec.containers.push({ name: 'b', image: 'x' }), 'spec.containers: Forbidden'],
    ['a removed toleration', (spec) => (spec.tolerations = []), 'spec.tolerations: Forbidden: existing toleration'],
    ['a new gate', (spec) => (spec.schedulingGates = [{ name: 'x/y' }]), 'spec.schedulingGates[0].name: Forbidden'],
  ])('rejects %s', (_, change, text) => {
    expect(update(change).join()).toContain(text);
  });

  it('allows stricter, not looser scheduling constraints for gated pods', () => {
    const gated = podWith({ schedulingGates: [{ name: 'x/y' }], nodeSelector: { a: 'b' } });
    expect(update((spec) => (spec.nodeSelector = { a: 'b', c: 'd' }), gated)).toEqual([]);
    expect(update((spec) => (spec.nodeSelector = { c: 'd', b: 'a' }), gated).join()).toContain(
      'Invalid value: {"b":"a","c":"d"}: only additions to spec.nodeSelector',
    );
    expect(update((spec) => delete spec.nodeSelector, gated).join()).toContain('Invalid value: null: only additions');
  });
});

describe('subresources of pods', () => {
  const resources = { requests: { cpu: '1', memory: '1Gi' }, limits: { cpu: '2', memory: '2Gi' } };
  const old = podWith({ ephemeralContainers: [{ name: 'd', image: 'x' }] }, { resources });
  const changed = (change: (pod: Pod) => void): Pod => {
    const pod = structuredClone(old);
    change(pod);
    return pod;
  };

  it('reject removing ephemeral containers', () => {
    const removed = changed((pod) => delete pod.spec?.ephemeralContainers);
    expect(validateEphemeralContainersUpdate(removed, old).map(formatFieldError)).toEqual([
      'spec.ephemeralContainers: Forbidden: existing ephemeral containers "d" may not be removed\n',
    ]);
  });

  it('compare ephemeral containers without the fields that have their defaults', () => {
    const added = changed(({ spec }) => {
      const containers = (spec as PodSpec).ephemeralContainers ?? [];
      Object.assign(containers[0] ?? {}, { stdin: false, tty: false, targetContainerName: '', env: [] });
      containers.push({ name: 'e', image: 'debug' });
    });
    setPodDefaults(added);
    expect(validateEphemeralContainersUpdate(added, old).map(formatFieldError)).toEqual([]);
  });

  it.each<[string, NonNullable<Container['resources']>, string[]]>([
    ['more CPU', { ...resources, limits: { cpu: '3', memory: '2Gi' } }, []],
    [
      'no limit',
      { requests: resources.requests, limits: { memory: '2Gi' } },
      ['spec.containers[0].resources.limits: Forbidden: resource limits cannot be removed'],
    ],
    [
      'a change of the QoS class',
      { requests: resources.limits, limits: resources.limits },
      ['spec: Invalid value: "Burstable": Pod QOS Class may not change as a result of resizing'],
    ],
    [
      'a disk',
      { ...resources, requests: { ...resources.requests, 'ephemeral-storage': '1Gi' } },
      ['spec: Forbidden: only cpu and memory resources are mutable'],
    ],
  ])('resize to %s', (_, wanted, expected) => {
    const pod = changed(({ spec }) => (((spec as PodSpec).containers[0] as Container).resources = wanted));
    expect(validateResize(pod, old).map(formatFieldError)).toEqual(expected);
  });

  it('reject restarting terminated containers', () => {
    const ended = podWith({ restartPolicy: 'Never' });
    const state = (name: 'running' | 'terminated'): Pod['status'] => ({
      containerStatuses: [
        { name: 'main', image: '', imageID: '', ready: false, restartCount: 0, state: { [name]: { exitCode: 0 } } },
      ],
    });
    const before = { ...ended, status: state('terminated') } as Pod;
    const after = { ...ended, status: state('running') } as Pod;
    expect(updateProblemsOf(pods, before, after, 'status')).toEqual([
      'status.containerStatuses[0].state: Forbidden: may not be transitioned to non-terminated state',
    ]);
    expect(updateProblemsOf(pods, after, before, 'status')).toEqual([]);
  });
});

it.each<[Partial<PodSpec>, Partial<Container>, string[]]>([
  [{}, {}, []],
  [
    {},
    {
      env: [
        { name: 'A', value: '1' },
        { name: 'A', value: '2' },
      ],
    },
    ['spec.containers[0].env[1]: hides previous definition of "A", which may be dropped when using apply'],
  ],
  [
    {},
    {
      env: [
        { name: 'A', value: '1' },
        { name: 'A', value: '$(A):2' },
      ],
    },
    [],
  ],
  [
    { nodeSelector: { 'beta.kubernetes.io/os': 'linux' } },
    {},
    ['spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use "kubernetes.io/os" instead'],
  ],
  [
    {},
    { resources: { requests: { memory: '100m' } } },
    ['spec.containers[0].resources.requests[memory]: fractional byte value "100m" is invalid, must be an integer'],
  ],
  [
    {},
    { ports: [{ containerPort: 80, protocol: 'TCP', hostIP: '10.0.0.1' }] },
    [
      'spec.containers[0].ports[0]: hostIP set without hostPort: {Name: HostPort:0 ContainerPort:80 Protocol:TCP HostIP:10.0.0.1}',
    ],
  ],
])('warnings about %j %j', (spec, container, expected) => {
  expect(podWarnings(podWith(spec, container))).toEqual(expected);
});
