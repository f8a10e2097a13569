import { type Namespace, type Pod, type PodTemplateSpec } from '#api';
import { sameValue } from '#kinds';
import { compareText, type DeepReadonly, invalid, type KubernetesObject } from '#machinery';
import { teamOf } from '#teams';
import { type PodSecurityConfig, type PodSecurityExemptions } from '../../../config';
import { type RequestAudit } from '../../../core/request/request-audit';
import { type AdmissionPlugin, type AdmissionRequest, type LookUp, refusal } from '../../admission';
import { containersOf, type PodView, type Violation } from './pod-checks';
import { defaultPodSecurityConfig, type Policy, readPolicy } from './policy';
import { formatStandard, levels, type Standard, violationsOf } from './standards';

/** How many existing pods are checked, as upstream. A stricter level must not block the server for long. */
const maximumCheckedPods = 3000;

const teamAdvice = '; remove these settings: a team uses claims for its files and Services for its ports';

/** Prefix of annotations in the audit log. */
const annotations = 'pod-security.kubernetes.io';

/** Subresources of pods whose updates are checked; '' is the pod itself. */
const checkedSubresources = new Set(['', 'ephemeralcontainers', 'resize']);

/**
 * `PodSecurity`: refuses pods that violate the Pod Security Standard of their namespace, and warns about workloads whose
 * pods would.
 */
export function podSecurityAdmission(
  namespaces: LookUp<Namespace>,
  podsOf: (namespace: string) => Iterable<DeepReadonly<Pod>>,
  { defaults, exemptions }: PodSecurityConfig = defaultPodSecurityConfig,
): AdmissionPlugin {
  return {
    name: 'PodSecurity',
    async validate(request) {
      const { operation, resource, subresource, object, old, namespace } = request;
      if ((operation !== 'CREATE' && operation !== 'UPDATE') || object === undefined) return;
      const { group, plural } = resource.definition;
      if (group === '' && plural === 'namespaces') {
        if (subresource === '') checkNamespace(request, object, old, podsOf, { defaults, exemptions });
        return;
      }
      const isPod = group === '' && plural === 'pods';
      const pod = isPod && checkedSubresources.has(subresource) ? (object as PodView) : undefined;
      const template = subresource === '' ? podTemplates[`${group}/${plural}`]?.(object) : undefined;
      const subject = pod ?? template;
      if (subject === undefined) return;
      if (isPod && old !== undefined && !isSignificant(object, old)) return;
      const exemption = exemptionOf(request, subject, exemptions);
      if (exemption !== undefined) return request.audit?.annotate(`${annotations}/exempt`, exemption);
      const found = await namespaces('', namespace);
      const { policy } = readPolicy(found?.metadata?.labels, defaults);
      if (request.audit !== undefined) audit(request.audit, subject, policy, pod !== undefined);
      if (pod !== undefined) {
        const violations = violationsOf(pod, policy.enforce);
        if (violations.length > 0)
          throw refusal(
            request,
            `violates ${describeViolations(policy.enforce, violations)}${teamOf(found) ? teamAdvice : ''}`,
          );
      }
      const warnings = violationsOf(subject, policy.warn);
      if (warnings.length > 0) request.warn(`would violate ${describeViolations(policy.warn, warnings)}`);
    },
  };
}

/** Why the standards do not apply to a pod. */
function exemptionOf(
  { namespace, user }: AdmissionRequest,
  { spec }: PodView,
  exemptions: PodSecurityExemptions,
): string | undefined {
  if (exemptions.namespaces.includes(namespace)) return 'namespace';
  if (exemptions.usernames.includes(user.name)) return 'user';
  return exemptions.runtimeClasses.includes(spec?.runtimeClassName ?? '') ? 'runtimeClass' : undefined;
}

function audit(log: RequestAudit, pod: PodView, policy: Policy, isEnforced: boolean): void {
  if (isEnforced) log.annotate(`${annotations}/enforce-policy`, formatStandard(policy.enforce));
  const violations = violationsOf(pod, policy.audit);
  if (violations.length > 0) {
    log.annotate(`${annotations}/audit-violations`, `would violate ${describeViolations(policy.audit, violations)}`);
  }
}

export function describeViolations(standard: Standard, violations: readonly Violation[]): string {
  const parts = violations.map(({ reason, detail }) => `${reason} (${detail})`);
  return `PodSecurity "${formatStandard(standard)}": ${parts.join(', ')}`;
}

type WithTemplate = { spec?: { template?: PodTemplateSpec } };
const ofSpec = (object: DeepReadonly<KubernetesObject>): PodView | undefined => (object as WithTemplate).spec?.template;

/** Return the pod template of a workload. */
export const podTemplates: Readonly<Record<string, (object: DeepReadonly<KubernetesObject>) => PodView | undefined>> = {
  '/podtemplates': (object) => (object as { template?: PodTemplateSpec }).template,
  '/replicationcontrollers': ofSpec,
  'apps/daemonsets': ofSpec,
  'apps/deployments': ofSpec,
  'apps/replicasets': ofSpec,
  'apps/statefulsets': ofSpec,
  'batch/jobs': ofSpec,
  'batch/cronjobs': (object) => (object as { spec?: { jobTemplate?: WithTemplate } }).spec?.jobTemplate?.spec?.template,
};

/** Whether an update can lead to new violations: changes of images, profile annotations or ephemeral containers. */
function isSignificant(pod: PodView, old: DeepReadonly<KubernetesObject>): boolean {
  const parts = (view: PodView): unknown => [
    containersOf(view).map(({ name, image }) => [name, image]),
    Object.entries(view.metadata?.annotations ?? {})
      .filter(([name]) => /^(seccomp|container[.](seccomp|apparmor))[.]security[.]/.test(name))
      .sort(([a], [b]) => compareText(a, b)),
  ];
  return !sameValue(parts(pod), parts(old));
}

/** Rejects invalid labels, and warns about existing pods that violate a stricter level. */
function checkNamespace(
  request: AdmissionRequest,
  object: KubernetesObject,
  old: DeepReadonly<KubernetesObject> | undefined,
  podsOf: (namespace: string) => Iterable<DeepReadonly<Pod>>,
  { defaults, exemptions }: PodSecurityConfig,
): void {
  const name = object.metadata?.name ?? '';
  const { policy, errors } = readPolicy(object.metadata?.labels, defaults);
  const before = old === undefined ? undefined : readPolicy(old.metadata?.labels, defaults);
  if (errors.length > 0 && !sameValue(errors, before?.errors)) throw invalid(request.resource.groupKind, name, errors);
  const { enforce } = policy;
  const isExemptNamespace = exemptions.namespaces.includes(name);
  if (before === undefined && isExemptNamespace) warnAboutExemption(request, name, policy, defaults);
  if (before === undefined || enforce.level === 'privileged') return;
  const former = before.policy.enforce;
  if (enforce.version === former.version && levels.indexOf(enforce.level) <= levels.indexOf(former.level)) return;
  if (isExemptNamespace) return warnAboutExemption(request, name, policy, defaults);
  const groups = new Map<string, string[]>();
  let count = 0;
  for (const pod of podsOf(name)) {
    if (exemptions.runtimeClasses.includes(pod.spec?.runtimeClassName ?? '')) continue;
    if (++count > maximumCheckedPods) continue;
    const reasons = violationsOf(pod, enforce).map(({ reason }) => reason);
    if (reasons.length === 0) continue;
    const key = reasons.join(', ');
    groups.set(key, [...(groups.get(key) ?? []), pod.metadata?.name ?? '']);
  }
  if (count > maximumCheckedPods) {
    const part = `the first ${maximumCheckedPods} of ${count} existing pods`;
    request.warn(`new PodSecurity enforce level only checked against ${part}`);
  }
  if (groups.size === 0) return;
  request.warn(
    `existing pods in namespace "${name}" violate the new PodSecurity enforce level "${formatStandard(enforce)}"`,
  );
  const warnings = [...groups].map(([reasons, [first = '', ...others]]) => {
    const more = others.length === 0 ? '' : ` (and ${others.length} other ${others.length === 1 ? 'pod' : 'pods'})`;
    return `${first}${more}: ${reasons}`;
  });
  for (const warning of warnings.sort()) request.warn(warning);
}

/** Warns that the labels of a namespace have no effect. */
function warnAboutExemption(request: AdmissionRequest, name: string, policy: Policy, defaults: Policy): void {
  const { labels = {} } = request.object?.metadata ?? {};
  const modes = (['enforce', 'audit', 'warn'] as const).filter((mode) => policy[mode].level !== 'privileged');
  if (modes.every((mode) => formatStandard(policy[mode]) === formatStandard(defaults[mode]))) return;
  const own = modes
    .filter((mode) => Object.keys(labels).some((label) => label.startsWith(`pod-security.kubernetes.io/${mode}`)))
    .map((mode) => `${mode}=${formatStandard(policy[mode])}`);
  request.warn(`namespace "${name}" is exempt from Pod Security, and the policy (${own.join(', ')}) will be ignored`);
}
