import { type Ingress, type IngressClass } from '#api';
import { type DeepReadonly } from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';
import { type AdmissionPlugin } from '../admission';

const defaultAnnotation = 'ingressclass.kubernetes.io/is-default-class';
/** Chooses a class for controllers that do not know `ingressClassName`. */
const classAnnotation = 'kubernetes.io/ingress.class';

/** Gives new Ingresses without a class the default one, which is the newest if there are several. */
export function defaultIngressClassAdmission(classes: ServedResource): AdmissionPlugin {
  return {
    name: 'DefaultIngressClass',
    mutate({ operation, resource, subresource, object }) {
      const { group, plural } = resource.definition;
      if (operation !== 'CREATE' || subresource !== '') return;
      if (group !== 'networking.k8s.io' || plural !== 'ingresses') return;
      const ingress = object as Ingress;
      const { annotations = {} } = ingress.metadata ?? {};
      if (ingress.spec?.ingressClassName !== undefined || annotations[classAnnotation] !== undefined) return;
      const name = defaultClass(classes);
      if (name !== undefined) ingress.spec = { ...ingress.spec, ingressClassName: name };
    },
  };
}

function defaultClass({ cache }: ServedResource): string | undefined {
  const createdAt = ({ metadata }: DeepReadonly<IngressClass>): number => Date.parse(metadata?.creationTimestamp ?? '');
  const [newest] = [...cache.range(cache.prefix)]
    .map(({ object }) => object as DeepReadonly<IngressClass>)
    .filter(({ metadata }) => metadata?.annotations?.[defaultAnnotation] === 'true')
    // The cache is sorted by name, which decides between classes of the same age.
    .sort((a, b) => createdAt(b) - createdAt(a));
  return newest?.metadata?.name;
}
