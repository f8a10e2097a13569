import { type Container, type Job, type JobSpec } from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  isConditionTrue,
  isDns1123Label,
  tryLabelSelector,
  validateLabelSelector,
} from '#machinery';
import { hostNameWarnings, warnAt } from '../common/warnings';
import { validatePodTemplate } from '../pods/pod-validation';
import { podTemplateWarnings } from '../pods/pod-warnings';
import { domainPrefixedPath, immutable, nonNegative, oneOf, sameValue, type Validation } from '../validation/checks';
import { goStruct } from '../validation/go-struct';
import { validateMatch } from '../workloads/template-validation';
import { validateFailurePolicy } from './job-failure-policy-validation';
import { validateSuccessPolicy } from './job-success-policy-validation';

/** Selects the pods of a job. */
export const uidLabel = 'batch.kubernetes.io/controller-uid';

/** The labels of a job's pods: name and UID, each also with the legacy key without a prefix. */
export function generatedLabels(name: string, uid: string): Readonly<Record<string, string>> {
  return { [uidLabel]: uid, 'batch.kubernetes.io/job-name': name, 'controller-uid': uid, 'job-name': name };
}

const spec = FieldPath.of('spec');
const template = spec.child('template');

const MAXIMUM_INDEXED = 100_000;
const MAXIMUM_WITH_MANY_COMPLETIONS = 10_000;

export const jobValidation: Validation<Job> = {
  validateCreate: (job) => [...validateGeneratedSelector(job), ...validateJob(job), ...validateHostnames(job)],
  validateUpdate: (job, old) => [
    ...validateGeneratedSelector(job, old),
    ...validateJob(job),
    ...validateImmutableFields(job, old),
    ...validateHostnames(job),
  ],
  warningsOnCreate: ({ metadata, spec: own }) => [...hostNameWarnings(metadata), ...jobSpecWarnings(own, spec)],
};

/** `WarningsForJobSpec`. */
export function jobSpecWarnings(own: DeepReadonly<JobSpec> | undefined, path: FieldPath): string[] {
  const { completionMode, completions = 0, parallelism = 0 } = own ?? {};
  const isVast = completionMode === 'Indexed' && completions > 100_000 && parallelism > 10_000;
  const text =
    'In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail';
  return [...(isVast ? [warnAt(path, text)] : []), ...podTemplateWarnings(own?.template, path.child('template'))];
}

function validateJob({ spec: own }: DeepReadonly<Job>): FieldError[] {
  if (own === undefined) return [];
  const errors = validateJobSpec(own, spec);
  const selector = spec.child('selector');
  if (own.selector === undefined) errors.push(field.required(selector));
  else errors.push(...validateLabelSelector(own.selector, selector));
  const matcher = tryLabelSelector(own.selector);
  if (matcher !== undefined) {
    errors.push(...validateMatch(matcher, own.selector === undefined, own.template, template));
  }
  return errors;
}

/**
 * A client may set labels that contradict those by which the job selects its pods. An update must keep the generated labels
 * that the template has.
 */
function validateGeneratedSelector({ metadata, spec: own }: DeepReadonly<Job>, old?: DeepReadonly<Job>): FieldError[] {
  if (own?.selector === undefined || own.manualSelector === true) return [];
  const { name = '', uid = '' } = metadata ?? {};
  const labels = own.template.metadata?.labels ?? {};
  const generated = generatedLabels(name, uid);
  const former = old === undefined ? generated : (old.spec?.template.metadata?.labels ?? {});
  const errors = Object.entries(generated)
    .filter(([key, value]) => labels[key] !== value && former[key] === value)
    .map(([key, value]) => {
      const [path, text] = [template.child('metadata', 'labels').key(key), `must be '${value}'`];
      return Object.hasOwn(labels, key) ? field.invalid(path, labels, text) : field.required(path, text);
    });
  if (tryLabelSelector(own.selector)?.matches(generated) === false) {
    errors.push(field.invalid(spec.child('selector'), own.selector, '`selector` not auto-generated'));
  }
  return errors;
}

/** The pods of an indexed job have the host names `<job>-<index>`. */
function validateHostnames({ metadata, spec: own }: DeepReadonly<Job>): FieldError[] {
  if (own?.completionMode !== 'Indexed' || (own.completions ?? 0) <= 0) return [];
  const { name = '' } = metadata ?? {};
  const longest = `${name}-${own.completions! - 1}`;
  if (isDns1123Label(longest).length === 0) return [];
  const text = `will not able to create pod with invalid DNS label: ${longest}`;
  return [field.invalid('metadata.name', name, text)];
}

const counters = [
  'parallelism',
  'completions',
  'activeDeadlineSeconds',
  'backoffLimit',
  'ttlSecondsAfterFinished',
  'backoffLimitPerIndex',
  'maxFailedIndexes',
] as const;

/** `validateJobSpec`, also for the job template of a CronJob. */
export function validateJobSpec(own: DeepReadonly<JobSpec>, path: FieldPath): FieldError[] {
  return [
    ...counters.flatMap((name) => nonNegative(own[name], path.child(name))),
    ...validateManager(own.managedBy, path.child('managedBy')),
    ...validateCompletion(own, path),
    ...(own.podFailurePolicy === undefined
      ? []
      : validateFailurePolicy(own.podFailurePolicy, own, path.child('podFailurePolicy'))),
    ...validateSuccessPolicy(own, path.child('successPolicy')),
    ...validateReplacement(own, path.child('podReplacementPolicy')),
    ...validatePodTemplate(own.template, path.child('template')),
    ...validateRestart(own, path.child('template', 'spec', 'restartPolicy')),
  ];
}

function validateManager(name: string | undefined, path: FieldPath): FieldError[] {
  if (name === undefined) return [];
  return [...domainPrefixedPath(name, path), ...(name.length > 63 ? [field.tooLong(path, 63)] : [])];
}

function validateCompletion(own: DeepReadonly<JobSpec>, path: FieldPath): FieldError[] {
  const { completionMode, completions, backoffLimitPerIndex, maxFailedIndexes } = own;
  const errors: FieldError[] = [];
  if (maxFailedIndexes !== undefined && backoffLimitPerIndex === undefined) {
    errors.push(field.required(path.child('backoffLimitPerIndex'), 'when maxFailedIndexes is specified'));
  }
  if (completionMode !== undefined) {
    errors.push(...oneOf(completionMode, ['NonIndexed', 'Indexed'], path.child('completionMode')));
  }
  if (completionMode === 'Indexed') {
    if (completions === undefined) {
      errors.push(field.required(path.child('completions'), 'when completion mode is Indexed'));
    }
    errors.push(...validateIndexedLimits(own, path));
  }
  if (completionMode === undefined || completionMode === 'NonIndexed') {
    for (const name of ['backoffLimitPerIndex', 'maxFailedIndexes'] as const) {
      if (own[name] === undefined) continue;
      errors.push(field.invalid(path.child(name), own[name], 'requires indexed completion mode'));
    }
  }
  return errors;
}

/** With more indexes, `completedIndexes` and `failedIndexes` would become too long. */
function validateIndexedLimits(own: DeepReadonly<JobSpec>, path: FieldPath): FieldError[] {
  const { completions = 0, backoffLimitPerIndex, maxFailedIndexes } = own;
  const errors: FieldError[] = [];
  const limit = (name: 'parallelism' | 'maxFailedIndexes', maximum: number, text = `${maximum}`): void => {
    const value = own[name] ?? 0;
    const problem = `must be less than or equal to ${text}`;
    if (value > maximum) errors.push(field.invalid(path.child(name), value, problem));
  };
  limit('parallelism', MAXIMUM_INDEXED, `${MAXIMUM_INDEXED} when completion mode is Indexed`);
  if (own.completions !== undefined) limit('maxFailedIndexes', completions, 'completions');
  limit('maxFailedIndexes', MAXIMUM_INDEXED);
  if (completions <= MAXIMUM_INDEXED || backoffLimitPerIndex === undefined) return errors;
  if (maxFailedIndexes === undefined) {
    const text = `must be specified when completions is above ${MAXIMUM_INDEXED}`;
    errors.push(field.required(path.child('maxFailedIndexes'), text));
  }
  const reason = `when completions are above ${MAXIMUM_INDEXED} and used with backoff limit per index`;
  for (const name of ['parallelism', 'maxFailedIndexes'] as const) {
    limit(name, MAXIMUM_WITH_MANY_COMPLETIONS, `${MAXIMUM_WITH_MANY_COMPLETIONS} ${reason}`);
  }
  return errors;
}

function validateReplacement(own: DeepReadonly<JobSpec>, path: FieldPath): FieldError[] {
  const { podReplacementPolicy: policy, podFailurePolicy } = own;
  if (policy === undefined) return [];
  return oneOf(policy, podFailurePolicy === undefined ? ['Failed', 'TerminatingOrFailed'] : ['Failed'], path);
}

/** Pods of a job must terminate, so the restart policy cannot be Always. */
function validateRestart(own: DeepReadonly<JobSpec>, path: FieldPath): FieldError[] {
  const { spec: pod } = own.template;
  if (pod === undefined) return [];
  const { restartPolicy = '' } = pod;
  if (restartPolicy === 'Always') return [field.required(path, 'valid values: "OnFailure", "Never"')];
  const errors = oneOf(restartPolicy, ['OnFailure', 'Never'], path);
  if (own.podFailurePolicy !== undefined && restartPolicy !== 'Never') {
    errors.push(field.invalid(path, restartPolicy, 'only "Never" is supported when podFailurePolicy is specified'));
  }
  return errors;
}

type Spec = DeepReadonly<JobSpec> | undefined;

/** Most fields of a job are immutable, except for its parallelism, suspension and limits. */
function validateImmutableFields({ spec: own }: DeepReadonly<Job>, oldJob: DeepReadonly<Job>): FieldError[] {
  const old = oldJob.spec;
  const errors = validateCompletions(own, old);
  errors.push(...immutable(own?.selector, old?.selector, spec.child('selector')));
  if (!hasAdjustableTemplate(oldJob)) {
    errors.push(...immutable(own?.template, old?.template, template));
  } else if (!sameValue(fixedPart(own), fixedPart(old))) {
    errors.push(field.invalid(template.child('spec'), own?.template.spec, 'field is immutable'));
  }
  for (const name of [
    'completionMode',
    'podFailurePolicy',
    'backoffLimitPerIndex',
    'managedBy',
    'successPolicy',
  ] as const) {
    const struct = name === 'podFailurePolicy' ? 'PodFailurePolicy' : name === 'successPolicy' ? 'SuccessPolicy' : '';
    const [value, before] = [own, old].map((one) => (struct === '' ? one?.[name] : goStruct(one?.[name], struct)));
    errors.push(...immutable(value, before, spec.child(name)));
  }
  return errors;
}

/** Indexed jobs can be resized (KEP-3715) while completions equal parallelism. */
function validateCompletions(own: Spec, old: Spec): FieldError[] {
  const path = spec.child('completions');
  if (own?.completionMode !== 'Indexed') return immutable(own?.completions, old?.completions, path);
  if (own.completions === undefined || own.completions === old?.completions) return [];
  return own.completions === own.parallelism
    ? []
    : [field.invalid(path, own.completions, 'can only be modified in tandem with spec.parallelism')];
}

/**
 * While a job is suspended and has no pods, queue controllers may change the scheduling constraints and the resources of its template
 * (KEP-2926, KEP-5440).
 */
function hasAdjustableTemplate({ spec: own, status }: DeepReadonly<Job>): boolean {
  const isSuspended = isConditionTrue(status, 'Suspended');
  return own?.suspend === true && (status?.startTime === undefined || isSuspended) && (status?.active ?? 0) === 0;
}

function fixedPart(own: Spec): unknown {
  const { nodeSelector: _n, tolerations: _t, schedulingGates: _g, affinity, ...pod } = own?.template.spec ?? {};
  const { nodeAffinity: _nodeAffinity, ...podAffinity } = affinity ?? {};
  const withoutResources = ({ resources: _resources, ...container }: DeepReadonly<Container>): unknown => container;
  return {
    ...pod,
    podAffinity,
    containers: own?.template.spec?.containers?.map(withoutResources),
    initContainers: own?.template.spec?.initContainers?.map(withoutResources),
  };
}
