import { type Container, type ContainerStatus, type Pod, type PodStatus } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { mayRestartAllContainers } from '#pods';
import { keepFields } from '../common/status';
import { type SubresourceStrategy } from '../strategy';
import { address, addressWarnings } from '../validation/address-forms';
import { isAddress, isIpv6 } from '../validation/addresses';
import {
  atMostBytes,
  count,
  dnsLabel,
  dnsSubdomain,
  each,
  immutable,
  type List,
  oneOf,
  qualifiedName,
  required,
  unique,
} from '../validation/checks';
import { validateMirror } from './pod-update-validation';
import { specOf } from './pod-validation';
import { userOrGroupId } from './security-validation';

type Stored = DeepReadonly<Pod>;
type Status = DeepReadonly<PodStatus>;

const status = FieldPath.of('status');
const lists = [
  ['containerStatuses', 'containers'],
  ['initContainerStatuses', 'initContainers'],
  ['ephemeralContainerStatuses', 'ephemeralContainers'],
] as const;

export const podStatus: SubresourceStrategy<Pod> = {
  prepareForUpdate(pod, old) {
    keepFields(pod, old, ['deletionTimestamp', 'ownerReferences']);
    const own = (pod.status ??= {});
    // Clients that are older than these fields do not send them.
    if (!own.qosClass && old.status?.qosClass) own.qosClass = old.status.qosClass;
    if (!own.observedGeneration && old.status?.observedGeneration)
      own.observedGeneration = old.status.observedGeneration;
    const generations = new Map(
      old.status?.conditions?.map(({ type, observedGeneration }) => [type, observedGeneration]),
    );
    for (const condition of own.conditions ?? []) {
      const generation = generations.get(condition.type);
      if (!condition.observedGeneration && generation) condition.observedGeneration = generation;
    }
  },

  validateUpdate(pod, old) {
    const { status: own = {} } = pod;
    const { status: before = {} } = old;
    return [
      ...validateMirror(pod, old),
      ...each(own.conditions, status.child('conditions'), ({ type, observedGeneration }, place) => [
        ...validateGeneration(observedGeneration, place),
        ...qualifiedName(type, place.child('Type')),
      ]),
      ...validateNomination(own, old),
      ...validateGeneration(own.observedGeneration, status),
      ...(before.qosClass === undefined ? [] : immutable(own.qosClass, before.qosClass, status.child('qosClass'))),
      ...lists.flatMap((list) => validateTransitions(pod, old, list)),
      ...validateClaimStatuses(pod),
      ...validateExtendedClaim(pod),
      ...validateAddresses(own, before, 'podIPs'),
      ...validateAddresses(own, before, 'hostIPs'),
      ...lists.flatMap((list) => validateContainerStatuses(pod, list)),
    ];
  },

  warningsOnUpdate: ({ status: own }) =>
    (['podIPs', 'hostIPs'] as const).flatMap((list) =>
      (own?.[list] ?? []).flatMap(({ ip }, index) => addressWarnings(ip, status.child(list).index(index).child('ip'))),
    ),
};

function validateGeneration(generation: number | undefined, parent: FieldPath): FieldError[] {
  if ((generation ?? 0) >= 0) return [];
  return [field.invalid(parent.child('observedGeneration'), generation, 'must be a non-negative integer')];
}

function validateNomination({ nominatedNodeName: name = '' }: Status, old: Stored): FieldError[] {
  if (name === '' || name === old.status?.nominatedNodeName) return [];
  const path = status.child('nominatedNodeName');
  return [
    ...dnsSubdomain(name, path),
    ...(old.spec?.nodeName ? [field.forbidden(path, 'may not be set on pods that are already bound to a node')] : []),
  ];
}

function validateAddresses(own: Status, before: Status, list: 'podIPs' | 'hostIPs'): FieldError[] {
  const path = status.child(list);
  const [addresses = [], stored] = [own, before].map((one) => one[list]?.map(({ ip }) => ip));
  const errors = each(addresses, path, (ip, place) => address(ip, place, stored));
  const [first] = addresses;
  if (list === 'hostIPs' && first !== undefined && first !== (own.hostIP ?? '')) {
    errors.unshift(field.invalid(path.index(0).child('ip'), first, 'must be equal to `hostIP`'));
  }
  if (addresses.length > 1 && new Set(addresses.filter(isAddress).map(isIpv6)).size < addresses.length) {
    const shown = addresses.map((ip) => ({ IP: ip }));
    errors.push(field.invalid(path, shown, 'may specify no more than one IP for each IP family'));
  }
  return errors;
}

function byName<T extends { readonly name: string }>(items: List<T>): ReadonlyMap<string, T> {
  return new Map(items?.map((item) => [item.name, item]));
}

/** A terminated container stays terminated unless it is to be restarted. */
function validateTransitions(pod: Stored, old: Stored, [list, specs]: (typeof lists)[number]): FieldError[] {
  const isEphemeral = specs === 'ephemeralContainers';
  if (!isEphemeral && mayRestartAllContainers(old)) return [];
  const current = byName(pod.status?.[list]);
  const containers = byName(isEphemeral ? [] : specOf(old)[specs]);
  return each(old.status?.[list], status.child(list), ({ name, state }, place) => {
    const now = current.get(name);
    if (state?.terminated === undefined || now === undefined || now.state?.terminated !== undefined) return [];
    const container = containers.get(name);
    if (container !== undefined && restarts(container, old, state.terminated.exitCode)) return [];
    return [field.forbidden(place.child('state'), 'may not be transitioned to non-terminated state')];
  });
}

function restarts(
  { restartPolicy, restartPolicyRules = [] }: DeepReadonly<Container>,
  pod: Stored,
  code: number,
): boolean {
  const hasRule = restartPolicyRules.some(
    ({ exitCodes }) =>
      exitCodes !== undefined && (exitCodes.values ?? []).includes(code) === (exitCodes.operator === 'In'),
  );
  const policy = restartPolicy ?? pod.spec?.restartPolicy;
  return hasRule || (policy === 'OnFailure' ? code !== 0 : policy !== 'Never');
}

function validateClaimStatuses(pod: Stored): FieldError[] {
  const claims = byName(pod.spec?.resourceClaims);
  const isNew = unique();
  return each(pod.status?.resourceClaimStatuses, status.child('resourceClaimStatuses'), (claim, place) => [
    ...(claims.has(claim.name)
      ? []
      : [field.invalid(place.child('name'), claim.name, 'must match the name of an entry in `spec.resourceClaims`')]),
    ...isNew(claim.name, place.child('name')),
    ...(claim.resourceClaimName === undefined
      ? []
      : dnsSubdomain(claim.resourceClaimName, place.child('resourceClaimName'))),
  ]);
}

function validateExtendedClaim(pod: Stored): FieldError[] {
  const claim = pod.status?.extendedResourceClaimStatus;
  if (claim === undefined) return [];
  const path = status.child('extendedResourceClaimStatus');
  const containers = byName([...(specOf(pod).initContainers ?? []), ...(specOf(pod).containers ?? [])]);
  const seen = new Set<string>();
  const name = path.child('resourceClaimName');
  return [
    ...required(claim.requestMappings, path.child('requestMappings'), 'at least one request mapping is required'),
    ...each(claim.requestMappings, path.child('requestMappings'), (mapping, place) => {
      const { containerName, resourceName, requestName } = mapping;
      const errors = dnsLabel(requestName, path.child('requestName'));
      const container = containers.get(containerName);
      if (container === undefined) {
        const text = 'must match the name of an entry in spec.initContainers.name or spec.containers.name';
        errors.unshift(field.invalid(place.child('containerName'), containerName, text));
      } else if (!Object.hasOwn(container.resources?.requests ?? {}, resourceName)) {
        const text =
          'must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests';
        errors.unshift(field.invalid(place.child('resourceName'), resourceName, text));
      }
      const key = JSON.stringify([containerName, resourceName, requestName]);
      if (seen.has(key)) {
        const parts = Object.entries({ containerName, resourceName, requestName });
        errors.push(...parts.map(([part, value]) => field.duplicate(place.child(part), value)));
      }
      seen.add(key);
      return errors;
    }),
    ...(claim.resourceClaimName === '' ? [field.required(name)] : dnsSubdomain(claim.resourceClaimName, name)),
  ];
}

function validateContainerStatuses(pod: Stored, [list, specs]: (typeof lists)[number]): FieldError[] {
  const containers = byName(specs === 'ephemeralContainers' ? [] : specOf(pod)[specs]);
  return each(pod.status?.[list], status.child(list), (own, place) => {
    const errors = validateUser(own, pod, place.child('user', 'linux'));
    const path = place.child('allocatedResourcesStatus');
    if (specs !== 'ephemeralContainers') return [...errors, ...validateHealth(own, containers.get(own.name), path)];
    if (count(own.allocatedResourcesStatus) === 0) return errors;
    return [...errors, field.forbidden(path, 'must not be specified in container status')];
  });
}

function validateUser({ user }: DeepReadonly<ContainerStatus>, pod: Stored, path: FieldPath): FieldError[] {
  if (user?.linux === undefined) return [];
  if (pod.spec?.os?.name === 'windows') return [field.forbidden(path, 'cannot be set for a windows pod')];
  return [
    ...userOrGroupId(user.linux.uid, path.child('uid')),
    ...userOrGroupId(user.linux.gid, path.child('gid')),
    ...each(user.linux.supplementalGroups, path.child('supplementalGroups'), userOrGroupId),
  ];
}

/** Validates the health of the devices that a container has. */
function validateHealth(
  { allocatedResourcesStatus }: DeepReadonly<ContainerStatus>,
  container: DeepReadonly<Container> | undefined,
  path: FieldPath,
): FieldError[] {
  const { requests = {}, claims = [] } = container?.resources ?? {};
  const known = new Set([
    ...Object.keys(requests),
    ...claims.map(({ name, request }) => `claim:${name}${request ? `/${request}` : ''}`),
  ]);
  return each(allocatedResourcesStatus, path, ({ name, resources }, place) => {
    const text = name.startsWith('claim:')
      ? "must match one of the container's resource claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty"
      : "must match one of the container's resource requests";
    const isNew = unique();
    return [
      ...(container === undefined || known.has(name) ? [] : [field.invalid(place.child('name'), name, text)]),
      ...each(resources, place.child('resources'), ({ health, message, resourceID }, at) => [
        ...oneOf(health, ['Healthy', 'Unhealthy', 'Unknown'], at.child('health')),
        ...(message === '' ? [field.required(at.child('message'), 'must be non-empty if specified')] : []),
        ...atMostBytes(message, 1024, at.child('message')),
        ...isNew(resourceID, at.child('resourceID')),
      ]),
    ];
  });
}
