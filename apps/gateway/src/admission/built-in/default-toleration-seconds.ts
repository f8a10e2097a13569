import { type Pod, type Toleration } from '#api';
import { type AdmissionPlugin } from '../admission';

const seconds = 300;
const keys = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'];

/**
 * Lets pods tolerate a node that is not ready or unreachable for five minutes, unless they have tolerations of their
 * own.
 */
export const defaultTolerationSeconds: AdmissionPlugin = {
  name: 'DefaultTolerationSeconds',
  mutate({ operation, resource, subresource, object }) {
    const { group, plural } = resource.definition;
    if (operation === 'DELETE' || group !== '' || plural !== 'pods' || subresource !== '') return;
    const { spec } = object as Pod;
    if (spec === undefined) return;
    for (const key of keys) {
      if ((spec.tolerations ?? []).some((toleration) => tolerates(toleration, key))) continue;
      (spec.tolerations ??= []).push({ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: seconds });
    }
  },
};

function tolerates({ key = '', effect = '' }: Toleration, wanted: string): boolean {
  return (key === wanted || key === '') && (effect === 'NoExecute' || effect === '');
}
