import { type Pod } from '#api';
import { type AdmissionPlugin } from '../admission';

/**
 * Lets pods that request an extended resource tolerate the taint with its name, by which nodes with special hardware
 * keep other pods away.
 */
export const extendedResourceToleration: AdmissionPlugin = {
  name: 'ExtendedResourceToleration',
  mutate({ operation, resource, subresource, object }) {
    const { group, plural } = resource.definition;
    if (operation === 'DELETE' || group !== '' || plural !== 'pods' || subresource !== '') return;
    const { spec } = object as Pod;
    if (spec === undefined) return;
    const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? [])];
    const names = containers.flatMap(({ resources }) => Object.keys(resources?.requests ?? {})).filter(isExtended);
    for (const key of [...new Set(names)].sort()) {
      const isTolerated = (spec.tolerations ?? []).some(
        (own) => own.key === key && own.operator === 'Exists' && own.effect === 'NoSchedule',
      );
      if (!isTolerated) (spec.tolerations ??= []).push({ key, operator: 'Exists', effect: 'NoSchedule' });
    }
  },
};

function isExtended(name: string): boolean {
  return name.includes('/') && !name.includes('kubernetes.io/');
}
