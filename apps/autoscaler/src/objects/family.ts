import { type Resource } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';

/** A value and the values of the family's own labels. */
export type Sample = readonly [value: number, ...labels: string[]];

/** A metric about objects of one kind, with kube-state-metrics' name, help and labels. */
export interface Family<T> {
  readonly name: string;
  readonly type: 'gauge' | 'counter';
  readonly help: string;
  /** Labels besides those that identify the object. */
  readonly labels: readonly string[];
  readonly samples: (object: DeepReadonly<T>) => readonly Sample[];
}

export interface KindMetrics<T extends KubernetesObject> {
  readonly resource: Resource<T>;
  /** Labels that identify the object. Each sample has them. */
  readonly identity: Readonly<Record<string, (object: DeepReadonly<T>) => string | undefined>>;
  readonly families: readonly Family<T>[];
}

/** For lists of kinds, whose types differ. The renderer gives each kind only its own objects. */
export type AnyKindMetrics = KindMetrics<KubernetesObject>;

export function kindMetrics<T extends KubernetesObject>(metrics: KindMetrics<T>): AnyKindMetrics {
  return metrics as unknown as AnyKindMetrics;
}

/** A metric with one sample for an object, or none if the value is undefined. */
export function gauge<T>(
  name: string,
  help: string,
  value: (object: DeepReadonly<T>) => number | undefined,
): Family<T> {
  const samples = (object: DeepReadonly<T>): readonly Sample[] => {
    const found = value(object);
    return found === undefined ? [] : [[found]];
  };
  return { name, type: 'gauge', help, labels: [], samples };
}

/** A metric with labels of its own. */
export function labelledGauge<T>(
  name: string,
  help: string,
  labels: readonly string[],
  samples: (object: DeepReadonly<T>) => readonly Sample[],
): Family<T> {
  return { name, type: 'gauge', help, labels, samples };
}
