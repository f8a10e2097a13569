import { type Pod } from '#api';
import { type AdmissionRequest } from '../admission';
import { extendedResourceToleration } from './extended-resource-toleration';
import { parseEnabledPlugins } from '../optional-plugins';

describe('ExtendedResourceToleration', () => {
  it('adds a toleration for each extended resource that a container requests', () => {
    const tolerated = { key: 'example.com/b', operator: 'Exists', effect: 'NoSchedule' };
    const requests = (...names: string[]) => ({ requests: Object.fromEntries(names.map((name) => [name, '1'])) });
    const pod: Pod = {
      spec: {
        containers: [{ name: 'a', resources: requests('example.com/b', 'example.com/a', 'cpu', 'hugepages-2Mi') }],
        initContainers: [{ name: 'b', resources: requests('example.com/c', 'example.com/a') }],
        tolerations: [tolerated],
      },
    };
    const definition = { group: '', plural: 'pods' };
    const request = { operation: 'CREATE', subresource: '', resource: { definition }, object: pod };
    void extendedResourceToleration.mutate?.(request as unknown as AdmissionRequest);
    expect(pod.spec?.tolerations).toEqual([
      tolerated,
      { ...tolerated, key: 'example.com/a' },
      { ...tolerated, key: 'example.com/c' },
    ]);
  });

  it('is enabled by name', () => {
    expect([...parseEnabledPlugins(['ExtendedResourceToleration'])]).toEqual(['ExtendedResourceToleration']);
    expect(() => parseEnabledPlugins(['Odd'])).toThrow('cannot enable the admission plugin Odd');
  });
});
