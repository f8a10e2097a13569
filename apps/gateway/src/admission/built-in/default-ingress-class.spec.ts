import { type Ingress, type IngressClass } from '#api';
import { ResourceCache } from '../../core/cache/resource-cache';
import { type ServedResource } from '../../core/resources/served-resource';
import { versioned } from '../../core/cache/versioned-object';
import { type AdmissionRequest } from '../admission';
import { defaultIngressClassAdmission } from './default-ingress-class';

const prefix = '/registry/networking.k8s.io/ingressclasses/';

function admitted(classes: readonly IngressClass[], ingress: Ingress): string | undefined {
  const cache = new ResourceCache(prefix, 0, { events: 10, bytes: 1000 }, jest.fn());
  classes.forEach((object) => cache.put(versioned(`${prefix}${object.metadata?.name}`, object, 1)));
  const definition = { group: 'networking.k8s.io', plural: 'ingresses' };
  const request = { operation: 'CREATE', subresource: '', resource: { definition }, object: ingress };
  void defaultIngressClassAdmission({ cache } as ServedResource).mutate?.(request as unknown as AdmissionRequest);
  return ingress.spec?.ingressClassName;
}

describe('DefaultIngressClass', () => {
  const ingressClass = (name: string, creationTimestamp: string, isDefault = 'true'): IngressClass => ({
    kind: 'IngressClass',
    metadata: { name, creationTimestamp, annotations: { 'ingressclass.kubernetes.io/is-default-class': isDefault } },
  });
  const classes = [
    ingressClass('a', '2026-01-01T00:00:00Z'),
    ingressClass('b', '2026-01-02T00:00:00Z'),
    ingressClass('c', '2026-01-02T00:00:00Z'),
    ingressClass('d', '2026-01-03T00:00:00Z', 'false'),
  ];

  it.each<[string, readonly IngressClass[], Ingress, string | undefined]>([
    ['gives an Ingress the newest default class', classes, {}, 'b'],
    ['keeps the class that the Ingress has', classes, { spec: { ingressClassName: 'd' } }, 'd'],
    [
      'keeps a class that is chosen by annotation',
      classes,
      { metadata: { annotations: { 'kubernetes.io/ingress.class': 'x' } } },
      undefined,
    ],
    ['does nothing without a default class', classes.slice(3), {}, undefined],
  ])('%s', (_, existing, ingress, expected) => {
    expect(admitted(existing, ingress)).toBe(expected);
  });
});
