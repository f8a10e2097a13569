import { resources } from '#api';
import { strategyFor } from '../registry';
import { updateProblemsOf } from './strategy.fixture';

const pod = { containers: [{ name: 'c', image: 'i' }], nodeName: 'n' };
const time = '2026-01-01T00:00:00Z';
const condition = { type: 'A', status: 'True', reason: 'R', message: '', lastTransitionTime: time };
const ingress = (entry: object): object => ({ loadBalancer: { ingress: [entry] } });
const balancer = { type: 'LoadBalancer' };
const device = { driver: 'a', pool: 'a', device: 'a' };
const ended = [{ name: 'c', state: { terminated: { exitCode: 0 } } }];

describe('status updates', () => {
  it.each<[keyof typeof resources, spec: object, status: object, problem: string, old?: object]>([
    ['pods', pod, { conditions: [{ type: 'a b', status: 'True' }] }, 'status.conditions[0].Type: Invalid value'],
    ['pods', pod, { observedGeneration: -1 }, 'must be a non-negative integer'],
    ['pods', pod, { nominatedNodeName: 'other' }, 'may not be set on pods that are already bound'],
    ['pods', pod, { podIP: 'nowhere' }, 'status.podIPs[0]: Invalid value: "nowhere"'],
    ['pods', pod, { podIPs: [{ ip: '10.0.0.1' }, { ip: '10.0.0.2' }] }, 'no more than one IP for each IP family'],
    ['pods', pod, { hostIPs: [{ ip: '10.0.0.1' }] }, 'must be equal to `hostIP`'],
    ['pods', pod, { qosClass: 'Guaranteed' }, 'field is immutable', { qosClass: 'BestEffort' }],
    ['pods', pod, { resourceClaimStatuses: [{ name: 'gpu' }] }, 'must match the name of an entry'],
    ['pods', pod, { containerStatuses: [{ name: 'c', user: { linux: { uid: -1 } } }] }, 'must be between 0 and'],
    [
      'pods',
      pod,
      { ephemeralContainerStatuses: [{ name: 'c' }] },
      'may not be transitioned',
      { ephemeralContainerStatuses: ended },
    ],
    ['services', {}, ingress({ ip: '192.0.2.1' }), "may only be used when `spec.type` is 'LoadBalancer'"],
    ['services', balancer, ingress({ hostname: 'a', ipMode: 'VIP' }), 'may not be specified when `ip` is not set'],
    ['services', balancer, ingress({ ip: '192.0.2.1', ipMode: 'Odd' }), 'supported values: "Proxy", "VIP"'],
    ['ingresses', {}, ingress({ hostname: '192.0.2.1' }), 'must be a DNS name, not an IP address'],
    ['namespaces', {}, { phase: 'Terminating' }, "may only be 'Active' if `deletionTimestamp` is empty"],
    ['nodes', {}, { addresses: [{ type: 'Hostname' }, { type: 'Hostname' }] }, 'Duplicate value'],
    ['nodes', {}, { capacity: { pods: '1500m' }, allocatable: { pods: '1' } }, 'must be an integer'],
    ['resourceQuotas', {}, { used: { cpu: '-1' } }, 'must be greater than or equal to 0'],
    ['persistentVolumeClaims', {}, { allocatedResources: { cpu: '1' } }, 'supported values: "storage"'],
    ['podDisruptionBudgets', {}, { currentHealthy: -1 }, 'must be greater than or equal to 0'],
    ['podDisruptionBudgets', {}, { conditions: [{ ...condition, reason: '' }] }, 'reason: Required value'],
    ['validatingAdmissionPolicies', {}, { conditions: [condition, condition] }, 'Duplicate value: "A"'],
    ['flowSchemas', {}, { conditions: [{}] }, 'status.conditions[0].type: Required value'],
    ['volumeAttachments', {}, { attachError: { errorCode: -1 } }, 'must be between 0 and'],
    ['resourceClaims', {}, { reservedFor: [{ resource: 'pods', name: 'a', uid: '1' }] }, 'when `allocated` is not set'],
    ['resourceClaims', {}, { devices: [device] }, 'must be an allocated device in the claim'],
    ['customResourceDefinitions', {}, { acceptedNames: { plural: 'A' } }, 'status.acceptedNames.plural: Invalid'],
  ])('of %s with the spec %j refuse %j', (...[name, spec, status, problem, old = {}]) => {
    const strategy = strategyFor(resources[name]);
    expect(updateProblemsOf(strategy, { spec, status: old }, { spec, status }, 'status')).toEqual([
      expect.stringContaining(problem),
    ]);
  });
});
