import { type Node } from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  goQuote,
  isValidLabelValue,
  validateLabelName,
} from '#machinery';
import { cidr, cidrWarnings } from '../validation/address-forms';
import { isCidr, isIpv6 } from '../validation/addresses';
import { each, invalids, isUnset, oneOf, positive, unique, type Validation } from '../validation/checks';
import { goStruct } from '../validation/go-struct';
import { resourceQuantity } from '../validation/resources';

const spec = FieldPath.of('spec');
const status = FieldPath.of('status');

export const nodeValidation: Validation<Node> = {
  validateCreate: validateNode,
  validateUpdate: (node, old) => [...validateNode(node), ...validateNodeImmutableFields(node, old)],
  warningsOnCreate: nodeWarnings,
  warningsOnUpdate: nodeWarnings,
};

function nodeWarnings({ spec: own }: DeepReadonly<Node>): string[] {
  return [
    ...(own?.configSource === undefined ? [] : ['spec.configSource: the feature is removed']),
    ...((own?.externalID ?? '') === ''
      ? []
      : ['spec.externalID: this field is deprecated, and is unused by Kubernetes']),
    ...(own?.podCIDRs ?? []).flatMap((range, index) => cidrWarnings(range, spec.child('podCIDRs').index(index))),
  ];
}

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];

export function validateNodeStatus(node: DeepReadonly<Node>): FieldError[] {
  const isNew = unique();
  return [
    ...validateNodeResources(node),
    ...validateDeclaredFeatures(node),
    ...each(node.status?.addresses, status.child('addresses'), ({ type, address }, place) =>
      isNew(`${type} ${address}`, place, { Type: type, Address: address }),
    ),
  ];
}

function validateDeclaredFeatures({ status: own }: DeepReadonly<Node>): FieldError[] {
  const features = own?.declaredFeatures ?? [];
  return each(features, status.child('declaredFeatures'), (name, place, index) => {
    const previous = features[index - 1];
    const problems = [
      ...(previous !== undefined && previous > name ? ['list must be sorted alphabetically'] : []),
      ...featureNameProblems(name).map((text) => `invalid feature name ${goQuote(name)}: ${text}`),
    ];
    return [...(previous === name ? [field.duplicate(place, name)] : []), ...invalids(problems, place, name)];
  });
}

function featureNameProblems(name: string): string[] {
  if (name.length > 253) return ['must be no more than 253 characters'];
  if (/^[A-Z][a-zA-Z\d]*(?:\/[a-zA-Z][a-zA-Z\d]*)*$/.test(name)) return [];
  return [
    "must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric characters and slashes",
  ];
}

function validateNodeResources({ status: own }: DeepReadonly<Node>): FieldError[] {
  return (['capacity', 'allocatable'] as const).flatMap((list) =>
    Object.entries(own?.[list] ?? {}).flatMap(([name, value]) => {
      const path = status.child(list, name);
      return resourceQuantity(name, value, path);
    }),
  );
}

function validateNode(node: DeepReadonly<Node>): FieldError[] {
  const { spec: own } = node;
  const seen = new Set<string>();
  const errors = each(
    own?.taints,
    FieldPath.of('metadata', 'taints'),
    ({ key = '', value = '', effect = '' }, place) => {
      const problems = validateLabelName(key, place.child('key'));
      const messages = isValidLabelValue(value);
      if (messages.length > 0) problems.push(field.invalid(place.child('value'), value, messages.join(';')));
      problems.push(
        ...(effect === '' ? [field.required(place.child('effect'))] : oneOf(effect, effects, place.child('effect'))),
      );
      const same = `${key}:${effect}`;
      if (seen.has(same)) {
        const duplicate = field.duplicate(place, goStruct({ key, value, effect }, 'Taint'));
        const text = `${duplicate.message}: taints must be unique by key and effect pair`;
        problems.push({ ...duplicate, message: text });
      }
      seen.add(same);
      return problems;
    },
  );
  return [
    ...errors,
    ...validateNodeResources(node),
    ...positive(node.status?.nodeInfo?.swap?.capacity, FieldPath.of('metadata', 'nodeSwapStatus', 'capacity')),
    ...validateDeclaredFeatures(node),
    ...each(own?.podCIDRs, spec.child('podCIDRs'), (range, place) => cidr(range, place)),
    ...validateFamilies(own?.podCIDRs ?? []),
  ];
}

function validateFamilies(ranges: readonly string[]): FieldError[] {
  if (new Set(ranges.map(isIpv6)).size === ranges.length || !ranges.every(isCidr)) return [];
  const text = 'may specify no more than one CIDR for each IP family';
  return [field.invalid(spec.child('podCIDRs'), ranges, text)];
}

/** A node's address ranges and provider ID can be set once. */
function validateNodeImmutableFields(
  { spec: own }: DeepReadonly<Node>,
  { spec: old }: DeepReadonly<Node>,
): FieldError[] {
  const errors: FieldError[] = [];
  if (!isUnset(old?.podCIDRs) && JSON.stringify(own?.podCIDRs) !== JSON.stringify(old?.podCIDRs)) {
    const text = 'node updates may not change podCIDR except from "" to valid';
    errors.push(field.forbidden(spec.child('podCIDRs'), text));
  }
  if (!isUnset(old?.providerID) && own?.providerID !== old?.providerID) {
    const text = 'node updates may not change providerID except from "" to valid';
    errors.push(field.forbidden(spec.child('providerID'), text));
  }
  if ((own?.externalID ?? '') !== (old?.externalID ?? '')) {
    errors.push(field.forbidden(spec.child('externalID'), 'may not be updated'));
  }
  return errors;
}
