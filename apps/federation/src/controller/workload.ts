import { type PodTemplateSpec } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { rulesOf } from '../kinds/kind-rules';
import { type Copies, isObserved } from '../kinds/status';
import { type Demand } from '../placement/schedule';

interface Workload extends KubernetesObject {
  spec?: { replicas?: number; template?: PodTemplateSpec };
  status?: { observedGeneration?: number; readyReplicas?: number };
}

type WorkloadView = DeepReadonly<Workload>;

export function demandOf(template: WorkloadView): Demand {
  const { spec } = template;
  if (rulesOf(template).hasReplicas !== true) return {};
  return { replicas: spec?.replicas ?? 1, ...(spec?.template === undefined ? {} : { podTemplate: spec.template }) };
}

/** Ready pods of a copy. 0 until the status describes the current spec. */
export function readyReplicas(copy: WorkloadView): number {
  return isObserved(copy) ? (copy.status?.readyReplicas ?? 0) : 0;
}

/** The status of a template, from its copies. Undefined for kinds without rules for it. */
export function aggregateStatus(input: Copies<object>): object | undefined {
  const { template } = input;
  return rulesOf(template).status?.reduce<object>(
    (status, aggregate) => ({ ...status, ...aggregate(input as Copies<never>) }),
    template.status ?? {},
  );
}
