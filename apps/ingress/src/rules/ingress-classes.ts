import { type Ingress, type IngressClass } from '#api';
import { compareText, type DeepReadonly } from '#machinery';

/** What an IngressClass names as its controller, so that its Ingresses are served here. */
export const controllerName = 'nestor.dev/ingress';
export const defaultClassAnnotation = 'ingressclass.kubernetes.io/is-default-class';
/** Chose the class before `ingressClassName` existed. */
const classAnnotation = 'kubernetes.io/ingress.class';

/** Tells which Ingresses are served here. */
export class OwnClasses {
  private readonly names: ReadonlySet<string>;
  private readonly isDefault: boolean;

  constructor(classes: readonly DeepReadonly<IngressClass>[]) {
    const own = classes.filter(({ spec }) => spec?.controller === controllerName);
    this.names = new Set(own.map(({ metadata }) => metadata?.name ?? ''));
    const [newest] = classes.filter(isDefaultClass).sort(byAge).reverse();
    this.isDefault = newest !== undefined && this.names.has(newest.metadata?.name ?? '');
  }

  /** An Ingress without a class, which is older than the default class, belongs to the default class. */
  include({ metadata, spec }: DeepReadonly<Ingress>): boolean {
    const name = spec?.ingressClassName ?? metadata?.annotations?.[classAnnotation];
    return name === undefined ? this.isDefault : this.names.has(name);
  }
}

export function isDefaultClass({ metadata }: DeepReadonly<IngressClass>): boolean {
  return metadata?.annotations?.[defaultClassAnnotation] === 'true';
}

interface Aged {
  readonly metadata?: { readonly creationTimestamp?: string; readonly namespace?: string; readonly name?: string };
}

/** Sorts the oldest first, and the objects of the same age by namespace and name. */
export function byAge(a: Aged, b: Aged): number {
  const keyOf = ({ metadata }: Aged): string =>
    `${metadata?.creationTimestamp ?? ''} ${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`;
  return compareText(keyOf(a), keyOf(b));
}
