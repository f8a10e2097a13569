import { type Container, type Pod, type PodSpec, type ResourceRequirements } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath, jsonEquals } from '#machinery';
import { computeQosClass } from '#pods';
import { each } from '../validation/checks';
import { sameStruct } from '../validation/go-struct';
import { isStatic } from './pod-subresources-validation';
import { validateMirror } from './pod-update-validation';
import { specOf, validatePod } from './pod-validation';

type Spec = DeepReadonly<PodSpec>;
type Resources = DeepReadonly<ResourceRequirements> | undefined;

const spec = FieldPath.of('spec');
const lists = ['containers', 'initContainers'] as const;

/** `pods/resize` (KEP-1287, KEP-5419): CPU and memory of the pod and its containers may change, but not its QoS class. */
export function validateResize(pod: DeepReadonly<Pod>, old: DeepReadonly<Pod>): FieldError[] {
  if (isStatic(old)) return [field.forbidden('', 'static pods cannot be resized')];
  const own = specOf(pod);
  const before = specOf(old);
  if (before.os?.name === 'windows') return [field.forbidden('', 'windows pods cannot be resized')];
  const errors = [...validatePod(pod), ...validateMirror(pod, old)];
  const qosClass = computeQosClass({ spec: before });
  if (qosClass !== computeQosClass({ spec: own })) {
    errors.push(field.invalid(spec, qosClass, 'Pod QOS Class may not change as a result of resizing'));
  }
  errors.push(...validatePodLevel(own.resources, before.resources));
  const reordered = lists.flatMap((list) => validateOrder(own, before, list));
  if (reordered.length > 0) return [...errors, ...reordered];
  const compare = (list: (typeof lists)[number], check: ContainerCheck): FieldError[] =>
    each(own[list], spec.child(list), (container, path, index) =>
      check(container, before[list]?.[index] ?? container, path),
    );
  const removals: ContainerCheck = (container, other, path) =>
    validateRemoval(container.resources, other.resources, path.child('resources'), 'resource');
  return [
    ...errors,
    ...compare('initContainers', removals),
    ...compare('containers', removals),
    ...compare('containers', validateContainer),
    ...compare('initContainers', validateInitContainer),
  ];
}

type ContainerCheck = (own: DeepReadonly<Container>, old: DeepReadonly<Container>, path: FieldPath) => FieldError[];

const validateContainer: ContainerCheck = (own, old) =>
  keepsOtherResources(own.resources, old.resources)
    ? []
    : [field.forbidden(spec, 'only cpu and memory resources are mutable')];

const validateInitContainer: ContainerCheck = (own, old, path) => {
  const errors = keepsOtherResources(own.resources, old.resources)
    ? []
    : [field.forbidden(path, 'only cpu and memory resources for init or sidecar containers are mutable')];
  const needsRestart = own.resizePolicy?.some(({ restartPolicy }) => restartPolicy === 'RestartContainer') === true;
  if (own.restartPolicy === 'Always' || !needsRestart || sameStruct(own, old, 'Container')) return errors;
  const text = 'non-sidecar init containers with a resize policy of RestartContainer cannot be resized';
  return [...errors, field.forbidden(path, text)];
};

function validatePodLevel(own: Resources, old: Resources): FieldError[] {
  const path = spec.child('resources');
  if (own === undefined && old !== undefined) return [field.forbidden(path, 'pod-level resources cannot be removed')];
  const errors = validateRemoval(own, old, path, 'pod-level resource');
  if (keepsOtherResources(own, old)) return errors;
  return [...errors, field.forbidden(spec, 'only cpu and memory resources are mutable at pod-level')];
}

function validateOrder(own: Spec, old: Spec, list: (typeof lists)[number]): FieldError[] {
  const path = spec.child(list);
  if ((own[list] ?? []).length !== (old[list] ?? []).length) {
    return [field.forbidden(path, `${list} may not be added or removed on resize`)];
  }
  return each(own[list], path, ({ name }, place, index) =>
    name === old[list]?.[index]?.name
      ? []
      : [field.forbidden(place.child('name'), `${list} may not be renamed or reordered on resize`)],
  );
}

function validateRemoval(own: Resources, old: Resources, path: FieldPath, subject: string): FieldError[] {
  return (['requests', 'limits'] as const).flatMap((kind) => {
    const isRemoved = Object.keys(old?.[kind] ?? {}).some((name) => own?.[kind]?.[name] === undefined);
    return isRemoved ? [field.forbidden(path.child(kind), `${subject} ${kind} cannot be removed`)] : [];
  });
}

function keepsOtherResources(own: Resources, old: Resources): boolean {
  const without = ({ cpu: _cpu, memory: _memory, ...others }: Readonly<Record<string, string>> = {}): unknown => others;
  const others = (resources: Resources): unknown => ({
    limits: without(resources?.limits),
    requests: without(resources?.requests),
    claims: resources?.claims ?? [],
  });
  return jsonEquals(others(own), others(old));
}
