import { type Container, type PodSpec, type Taint, type Toleration } from '#api';
import { admitPod } from './admission';

const container = (cpu: string, restartPolicy?: string): Container => ({
  name: 'c',
  restartPolicy,
  resources: { requests: { cpu } },
});

const reasonFor = (spec: PodSpec): string | undefined =>
  admitPod({ spec }, { allocatable: { cpu: '2' }, maxPods: 10, node: {}, pods: [] })?.reason;

it('counts the sidecars that run beside an init container', () => {
  const initContainers = [container('1', 'Always'), container('1500m')];
  expect(reasonFor({ containers: [container('100m')], initContainers })).toBe('OutOfcpu');
});

it('counts pod-level requests', () => {
  expect(reasonFor({ containers: [container('1')], resources: { requests: { cpu: '3' } } })).toBe('OutOfcpu');
});

it.each<[Taint['effect'], Toleration[], string | undefined]>([
  ['NoExecute', [], 'TaintToleration'],
  ['NoExecute', [{ key: 'maintenance', operator: 'Exists' }], undefined],
  // The pod may have been scheduled before the node got the taint.
  ['NoSchedule', [], undefined],
])('checks a pod against %s taints, tolerations %j', (effect, tolerations, reason) => {
  const node = { spec: { taints: [{ key: 'maintenance', effect }] } };
  const pod = { spec: { containers: [container('1')], tolerations } };
  expect(admitPod(pod, { allocatable: {}, maxPods: 10, node, pods: [] })?.reason).toBe(reason);
});
