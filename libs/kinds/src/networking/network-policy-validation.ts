import { type IPBlock, type NetworkPolicy, type NetworkPolicyPeer, type NetworkPolicyPort } from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  isValidPortName,
  isValidPortNumber,
  validateLabelSelector,
} from '#machinery';
import { cidr, cidrWarnings } from '../validation/address-forms';
import { isCidr, isStrictSubset } from '../validation/addresses';
import { each, invalids, type List, oneOf, optionalOneOf, type Validation } from '../validation/checks';

const spec = FieldPath.of('spec');

export const networkPolicyValidation: Validation<NetworkPolicy> = {
  validateCreate: (policy) => validateNetworkPolicy(policy, []),
  // A stored range remains valid in all rules, since an update may have moved it.
  validateUpdate: (policy, old) =>
    validateNetworkPolicy(
      policy,
      ipBlocksOf(old).flatMap(({ block }) => [block.cidr, ...(block.except ?? [])]),
    ),
  warningsOnCreate: networkPolicyWarnings,
  warningsOnUpdate: networkPolicyWarnings,
};

function networkPolicyWarnings(policy: DeepReadonly<NetworkPolicy>): string[] {
  return ipBlocksOf(policy).flatMap(({ block, path }) => [
    ...cidrWarnings(block.cidr, path.child('cidr')),
    ...(block.except ?? []).flatMap((range, index) => cidrWarnings(range, path.child('except').index(index))),
  ]);
}

interface PlacedBlock {
  readonly block: DeepReadonly<IPBlock>;
  readonly path: FieldPath;
}

function ipBlocksOf({ spec: own }: DeepReadonly<NetworkPolicy>): PlacedBlock[] {
  const blocks = (peers: readonly DeepReadonly<NetworkPolicyPeer>[] | undefined, path: FieldPath): PlacedBlock[] =>
    (peers ?? []).flatMap(({ ipBlock: block }, index) =>
      block === undefined ? [] : [{ block, path: path.index(index).child('ipBlock') }],
    );
  return [
    ...(own?.ingress ?? []).flatMap(({ from }, index) =>
      blocks(from, spec.child('ingress').index(index).child('from')),
    ),
    ...(own?.egress ?? []).flatMap(({ to }, index) => blocks(to, spec.child('egress').index(index).child('to'))),
  ];
}

/** @param stored the ranges of the old object */
function validateNetworkPolicy({ spec: own }: DeepReadonly<NetworkPolicy>, stored: readonly string[]): FieldError[] {
  const validatePeers = (peers: List<DeepReadonly<NetworkPolicyPeer>>, path: FieldPath): FieldError[] =>
    each(peers, path, (peer, place) => validatePeer(peer, place, stored));
  const errors = [
    ...validateLabelSelector(own?.podSelector, spec.child('podSelector')),
    ...each(own?.ingress, spec.child('ingress'), ({ ports, from }, place) => [
      ...each(ports, place.child('ports'), validatePort),
      ...validatePeers(from, place.child('from')),
    ]),
    ...each(own?.egress, spec.child('egress'), ({ ports, to }, place) => [
      ...each(ports, place.child('ports'), validatePort),
      ...validatePeers(to, place.child('to')),
    ]),
  ];
  const types = own?.policyTypes ?? [];
  if (types.length > 2) {
    return [...errors, field.invalid(spec.child('policyTypes'), types, 'may not specify more than two policyTypes')];
  }
  return [
    ...errors,
    ...each(types, spec.child('policyTypes'), (type, place) => oneOf(type, ['Ingress', 'Egress'], place)),
  ];
}

function validatePort({ protocol, port, endPort }: DeepReadonly<NetworkPolicyPort>, path: FieldPath): FieldError[] {
  const errors = optionalOneOf(protocol, ['TCP', 'UDP', 'SCTP'], path.child('protocol'));
  if (typeof port === 'number') {
    errors.push(...invalids(isValidPortNumber(port), path.child('port'), port));
    if (endPort !== undefined && endPort < port) {
      errors.push(field.invalid(path.child('endPort'), port, 'must be greater than or equal to `port`'));
    }
    if (endPort !== undefined) errors.push(...invalids(isValidPortNumber(endPort), path.child('endPort'), endPort));
  } else if (port !== undefined) {
    if (endPort !== undefined) {
      errors.push(field.invalid(path.child('endPort'), endPort, 'may not be specified when `port` is non-numeric'));
    }
    errors.push(...invalids(isValidPortName(port), path.child('port'), port));
  } else if (endPort !== undefined) {
    errors.push(field.invalid(path.child('endPort'), endPort, 'may not be specified when `port` is not specified'));
  }
  return errors;
}

function validatePeer(peer: DeepReadonly<NetworkPolicyPeer>, path: FieldPath, stored: readonly string[]): FieldError[] {
  const { podSelector, namespaceSelector, ipBlock } = peer;
  const errors = [
    ...validateLabelSelector(podSelector, path.child('podSelector')),
    ...validateLabelSelector(namespaceSelector, path.child('namespaceSelector')),
  ];
  if (ipBlock !== undefined) {
    const place = path.child('ipBlock');
    if (ipBlock.cidr === '') errors.push(field.required(place.child('cidr')));
    else errors.push(...cidr(ipBlock.cidr, place.child('cidr'), stored));
    errors.push(
      ...each(isCidr(ipBlock.cidr) ? ipBlock.except : [], place.child('except'), (range, item) => {
        const problems = cidr(range, item, stored);
        if (isCidr(range) && !isStrictSubset(range, ipBlock.cidr)) {
          problems.push(field.invalid(item, range, 'must be a strict subset of `cidr`'));
        }
        return problems;
      }),
    );
    if (podSelector !== undefined || namespaceSelector !== undefined) {
      errors.push(field.forbidden(path, 'may not specify both ipBlock and another peer'));
    }
  }
  if (podSelector === undefined && namespaceSelector === undefined && ipBlock === undefined) {
    errors.push(field.required(path, 'must specify a peer'));
  }
  return errors;
}
