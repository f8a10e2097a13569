import { type Pod } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { mayRestartAllContainers } from '#pods';
import { address, addressWarnings } from '../validation/address-forms';
import { dnsSubdomain, each, immutable, isUnset } from '../validation/checks';
import { goStruct, sameStruct } from '../validation/go-struct';
import { unifiedDiff } from '../validation/unified-diff';
import { validateMirror } from './pod-update-validation';
import { specOf, validatePod } from './pod-validation';

const spec = FieldPath.of('spec');
const status = FieldPath.of('status');

export function isStatic(pod: DeepReadonly<Pod>): boolean {
  return pod.metadata?.annotations?.['kubernetes.io/config.mirror'] !== undefined;
}

/** `pods/ephemeralcontainers`: containers can be added, but not changed or removed. */
export function validateEphemeralContainersUpdate(pod: DeepReadonly<Pod>, old: DeepReadonly<Pod>): FieldError[] {
  const errors = [...validatePod(pod), ...validateMirror(pod, old)];
  if (isStatic(old)) return [...errors, field.forbidden('', 'static pods do not support ephemeral containers')];
  const path = spec.child('ephemeralContainers');
  const containers = specOf(pod).ephemeralContainers ?? [];
  for (const before of specOf(old).ephemeralContainers ?? []) {
    const now = containers.find(({ name }) => name === before.name);
    const name = JSON.stringify(before.name);
    if (now === undefined) {
      errors.push(field.forbidden(path, `existing ephemeral containers ${name} may not be removed\n`));
    } else if (!sameStruct(now, before, 'EphemeralContainer')) {
      const diff = unifiedDiff(goStruct(before, 'EphemeralContainer'), goStruct(now, 'EphemeralContainer'));
      errors.push(field.forbidden(path, `existing ephemeral containers ${name} may not be changed\n${diff}`));
    }
  }
  return errors;
}

/** `ValidatePodStatusUpdate`. */
export function validatePodStatusUpdate(pod: DeepReadonly<Pod>, old: DeepReadonly<Pod>): FieldError[] {
  const errors = validateMirror(pod, old);
  const { nominatedNodeName, podIPs, hostIPs, qosClass } = pod.status ?? {};
  if (!isUnset(nominatedNodeName)) {
    errors.push(...dnsSubdomain(nominatedNodeName ?? '', status.child('nominatedNodeName')));
  }
  if (old.status?.qosClass !== undefined) {
    errors.push(...immutable(qosClass, old.status.qosClass, status.child('qosClass')));
  }
  errors.push(
    ...validateTransitions(pod, old, 'containerStatuses'),
    ...validateTransitions(pod, old, 'initContainerStatuses'),
    ...validateAddresses(podIPs, old.status?.podIPs, status.child('podIPs')),
    ...validateAddresses(hostIPs, old.status?.hostIPs, status.child('hostIPs')),
  );
  return errors;
}

/** Warnings about a changed status. */
export function podStatusWarnings({ status: own }: DeepReadonly<Pod>): string[] {
  const warningsOf = (addresses: Addresses, path: FieldPath): string[] =>
    (addresses ?? []).flatMap(({ ip = '' }, index) => addressWarnings(ip, path.index(index).child('ip')));
  return [...warningsOf(own?.podIPs, status.child('podIPs')), ...warningsOf(own?.hostIPs, status.child('hostIPs'))];
}

type Addresses = readonly { readonly ip?: string }[] | undefined;

function validateAddresses(addresses: Addresses, old: Addresses, path: FieldPath): FieldError[] {
  const stored = (old ?? []).map(({ ip = '' }) => ip);
  const seen = new Set<string>();
  return each(addresses, path, ({ ip = '' }, place) => {
    const errors = address(ip, place, stored);
    if (seen.has(ip)) errors.push(field.duplicate(place, ip));
    seen.add(ip);
    return errors;
  });
}

/** Rejects a transition to running for terminated containers that cannot restart. */
function validateTransitions(
  pod: DeepReadonly<Pod>,
  old: DeepReadonly<Pod>,
  list: 'containerStatuses' | 'initContainerStatuses',
): FieldError[] {
  const { restartPolicy, containers, initContainers } = specOf(pod);
  if (restartPolicy === 'Always' || mayRestartAllContainers(pod)) return [];
  const own = list === 'containerStatuses' ? containers : (initContainers ?? []);
  return (old.status?.[list] ?? []).flatMap((before, index) => {
    const ended = before.state?.terminated;
    const now = pod.status?.[list]?.find(({ name }) => name === before.name);
    const container = own.find(({ name }) => name === before.name);
    if (ended === undefined || now === undefined || now.state?.terminated !== undefined) return [];
    const mayRestart = container?.restartPolicy !== undefined || (container?.restartPolicyRules ?? []).length > 0;
    if (mayRestart || (restartPolicy === 'OnFailure' && ended.exitCode !== 0)) return [];
    const path = status.child(list).index(index).child('state');
    return [field.forbidden(path, 'may not be transitioned to non-terminated state')];
  });
}
