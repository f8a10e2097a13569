import { type PodSpec, type ResourceRequirements } from '#api';
import { computeQosClass, qosClassOf } from './qos';

const full = { cpu: '1', memory: '1Gi' };
const guaranteed = { limits: full, requests: full };

const spec = (resources: (ResourceRequirements | undefined)[], podLevel?: ResourceRequirements): PodSpec => ({
  containers: resources.map((own, i) => ({ name: `c${i}`, resources: own })),
  resources: podLevel,
});

describe('computeQosClass', () => {
  it.each<[string, PodSpec, string]>([
    ['no resources', spec([undefined]), 'BestEffort'],
    ['zeros', spec([{ limits: { cpu: '0' }, requests: { cpu: '0' } }]), 'BestEffort'],
    ['only other resources', spec([{ requests: { 'ephemeral-storage': '1Gi' } }]), 'BestEffort'],
    ['equal requests and limits', spec([guaranteed]), 'Guaranteed'],
    [
      'equal amounts in other notations',
      spec([{ limits: full, requests: { cpu: '1000m', memory: '1024Mi' } }]),
      'Guaranteed',
    ],
    ['a container without resources', spec([guaranteed, undefined]), 'Burstable'],
    ['an init container without resources', { ...spec([guaranteed]), initContainers: [{ name: 'i' }] }, 'Burstable'],
    ['no memory limit', spec([{ limits: { cpu: '1' }, requests: { cpu: '1' } }]), 'Burstable'],
    [
      'pod-level resources, which replace the resources of containers',
      spec([{ requests: { cpu: '1' } }], guaranteed),
      'Guaranteed',
    ],
    ['pod-level huge pages only', spec([guaranteed], { limits: { 'hugepages-2Mi': '2Mi' } }), 'BestEffort'],
    ['empty pod-level resources', spec([guaranteed], {}), 'Guaranteed'],
  ])('%s', (_, podSpec, expected) => {
    expect(computeQosClass({ spec: podSpec })).toBe(expected);
  });
});

it('prefers the class in the status, which a resize does not change', () => {
  expect(qosClassOf({ spec: spec([guaranteed]), status: { qosClass: 'Burstable' } })).toBe('Burstable');
});
