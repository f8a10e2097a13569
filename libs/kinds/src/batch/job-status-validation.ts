import { type Job, type JobStatus } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { each, nonNegative, sameValue, unique } from '../validation/checks';
import { goStruct } from '../validation/go-struct';
import { firstCommonIndex, invalidIndexes } from './completion-indexes';

type JobView = DeepReadonly<Job>;
type StatusView = DeepReadonly<JobStatus>;

/**
 * Validates a status update. Other controllers may manage a job (KEP-4368), so the server checks what clients rely on, for example that a
 * finished job stays finished.
 */
export function validateJobStatus({ spec, status = {} }: JobView, { status: old = {} }: JobView): FieldError[] {
  const facts: JobState = {
    spec: spec ?? { template: {} },
    status,
    is: (condition) => holds(status, condition),
    isFinished: isFinished(status),
  };
  const broken = rules.filter(
    ({ about, isBroken }) => about.some((subject) => hasChanged(subject, status, old)) && isBroken(facts),
  );
  return [
    ...validateNumbers(status),
    ...broken.map(({ error }) => error(facts)),
    ...validateSuccess(facts),
    ...validateTransition(facts, old),
  ];
}

interface JobState {
  readonly spec: NonNullable<JobView['spec']>;
  readonly status: StatusView;
  /** Whether this condition is True. */
  readonly is: (condition: string) => boolean;
  readonly isFinished: boolean;
}

/** A status field, a condition, or whether the job is finished. */
type Subject = keyof JobStatus | 'Complete' | 'Failed' | 'FailureTarget' | 'SuccessCriteriaMet' | 'finished';

interface Rule {
  /**
   * The rule applies only to updates that change one of these. Otherwise a change of the spec, such as scaling down, could make every later
   * status update fail.
   */
  readonly about: readonly Subject[];
  readonly isBroken: (facts: JobState) => boolean;
  readonly error: (facts: JobState) => FieldError;
}

const path = FieldPath.of('status');

const invalidConditions = (text: string): FieldError => field.invalid(path.child('conditions'), field.omitted, text);

function invalidField(status: StatusView, name: keyof JobStatus, text: string): FieldError {
  return field.invalid(path.child(name), status[name], text);
}

function malformedIndexes({ spec, status }: JobState, name: 'completedIndexes' | 'failedIndexes'): FieldError {
  return invalidField(status, name, `error parsing ${name}: ${formatError(spec.completions, status[name])}`);
}

/** Errors are reported in this order. */
const rules: readonly Rule[] = [
  {
    about: ['Complete', 'Failed'],
    isBroken: ({ is }) => is('Complete') && is('Failed'),
    error: () => invalidConditions('cannot set Complete=True and Failed=true conditions'),
  },
  {
    about: ['Complete', 'FailureTarget'],
    isBroken: ({ is }) => is('Complete') && is('FailureTarget'),
    error: () => invalidConditions('cannot set Complete=True and FailureTarget=true conditions'),
  },
  {
    about: ['Complete', 'completionTime'],
    isBroken: ({ is, status }) => status.completionTime !== undefined && !is('Complete'),
    error: ({ status }) =>
      invalidField(status, 'completionTime', 'cannot set completionTime when there is no Complete=True condition'),
  },
  {
    about: ['Complete', 'completionTime'],
    isBroken: ({ is, status }) => status.completionTime === undefined && is('Complete'),
    error: () => field.required(path.child('completionTime'), 'completionTime is required for Complete jobs'),
  },
  {
    about: ['startTime', 'completionTime'],
    isBroken: ({ status }) => Date.parse(status.completionTime ?? '') < Date.parse(status.startTime ?? ''),
    error: ({ status }) => invalidField(status, 'completionTime', 'must be equal to or after `startTime`'),
  },
  {
    about: ['Failed', 'failedIndexes'],
    isBroken: ({ is }) => is('Failed') && !is('FailureTarget'),
    error: () => invalidConditions('cannot set Failed=True condition without the FailureTarget=true condition'),
  },
  {
    about: ['Complete', 'SuccessCriteriaMet'],
    isBroken: ({ is }) => is('Complete') && !is('SuccessCriteriaMet'),
    error: () => invalidConditions('cannot set Complete=True condition without the SuccessCriteriaMet=true condition'),
  },
  {
    about: ['finished', 'active'],
    isBroken: (facts) => facts.isFinished && (facts.status.active ?? 0) > 0,
    error: ({ status }) => invalidField(status, 'active', 'active>0 is invalid for finished job'),
  },
  {
    about: ['finished', 'startTime'],
    isBroken: (facts) => {
      const wasNeverStarted = facts.spec.suspend === true && facts.spec.completions === 0;
      return facts.isFinished && facts.status.startTime === undefined && !wasNeverStarted;
    },
    error: () => field.required(path.child('startTime'), 'startTime is required for finished job'),
  },
  {
    about: ['finished', 'uncountedTerminatedPods'],
    isBroken: (facts) => {
      const { succeeded = [], failed = [] } = facts.status.uncountedTerminatedPods ?? {};
      return facts.isFinished && succeeded.length + failed.length > 0;
    },
    error: ({ status }) =>
      field.invalid(
        path.child('uncountedTerminatedPods'),
        goStruct(status.uncountedTerminatedPods, 'UncountedTerminatedPods'),
        'must be empty for finished job',
      ),
  },
  {
    about: ['completedIndexes'],
    isBroken: ({ spec, status }) => formatError(spec.completions, status.completedIndexes) !== undefined,
    error: (facts) => malformedIndexes(facts, 'completedIndexes'),
  },
  {
    about: ['failedIndexes'],
    isBroken: ({ spec, status }) =>
      spec.backoffLimitPerIndex !== undefined && formatError(spec.completions, status.failedIndexes) !== undefined,
    error: (facts) => malformedIndexes(facts, 'failedIndexes'),
  },
  {
    about: ['completedIndexes'],
    isBroken: ({ spec, status }) => (status.completedIndexes ?? '') !== '' && spec.completionMode !== 'Indexed',
    error: ({ status }) =>
      invalidField(
        status,
        'completedIndexes',
        'cannot set non-empty completedIndexes when non-indexed completion mode',
      ),
  },
  {
    about: ['failedIndexes'],
    isBroken: ({ spec, status }) => status.failedIndexes !== undefined && spec.backoffLimitPerIndex === undefined,
    error: ({ status }) =>
      invalidField(status, 'failedIndexes', 'cannot set non-null failedIndexes when backoffLimitPerIndex is null'),
  },
  {
    about: ['completedIndexes', 'failedIndexes'],
    isBroken: (facts) => commonIndex(facts) !== undefined,
    error: (facts) =>
      invalidField(
        facts.status,
        'failedIndexes',
        `failedIndexes and completedIndexes overlap at index: ${commonIndex(facts)}`,
      ),
  },
  {
    about: ['finished', 'terminating'],
    isBroken: (facts) => facts.isFinished && (facts.status.terminating ?? 0) > 0,
    error: ({ status }) => invalidField(status, 'terminating', 'terminating>0 is invalid for finished job'),
  },
  {
    about: ['ready', 'active'],
    isBroken: ({ status: { ready = 0, active = 0 } }) => ready > active,
    error: ({ status }) => invalidField(status, 'ready', 'cannot set more ready pods than active'),
  },
];

function formatError(completions: number | undefined, indexes = ''): string | undefined {
  return completions === undefined ? undefined : invalidIndexes(indexes, completions);
}

function commonIndex({ spec, status: { completedIndexes = '', failedIndexes = '' } }: JobState): number | undefined {
  return firstCommonIndex(completedIndexes, failedIndexes, spec.completions ?? 0);
}

function validateNumbers(status: StatusView): FieldError[] {
  const duplicate = unique();
  const counters = ['active', 'succeeded', 'failed', 'ready', 'terminating'] as const;
  return [
    ...counters.flatMap((name) => nonNegative(status[name], path.child(name))),
    ...(['succeeded', 'failed'] as const).flatMap((name) =>
      each(status.uncountedTerminatedPods?.[name], path.child('uncountedTerminatedPods', name), (uid, place) =>
        uid === '' ? [field.invalid(place, uid, 'must not be empty')] : duplicate(uid, place),
      ),
    ),
  ];
}

function validateSuccess({ spec, is }: JobState): FieldError[] {
  const contradictions: readonly (readonly [boolean, string])[] = [
    [is('SuccessCriteriaMet') && is('Failed'), 'cannot set SuccessCriteriaMet=True and Failed=true conditions'],
    [
      is('SuccessCriteriaMet') && is('FailureTarget'),
      'cannot set SuccessCriteriaMet=True and FailureTarget=true conditions',
    ],
    [
      spec.successPolicy !== undefined && is('Complete') && !is('SuccessCriteriaMet'),
      'cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True',
    ],
  ];
  return contradictions.filter(([isBroken]) => isBroken).map(([, text]) => invalidConditions(text));
}

/** Conditions that end a job are final, and counters only grow. */
function validateTransition({ spec, status, is }: JobState, old: StatusView): FieldError[] {
  const errors = ['Failed', 'Complete', 'FailureTarget']
    .filter((type) => holds(old, type) && !is(type))
    .map((type) => invalidConditions(`cannot disable the terminal ${type}=True condition`));
  // Scaling down an indexed job removes results.
  const isElastic = spec.completionMode === 'Indexed' && spec.completions === spec.parallelism;
  for (const name of isElastic ? (['failed'] as const) : (['failed', 'succeeded'] as const)) {
    if ((status[name] ?? 0) >= (old[name] ?? 0)) continue;
    errors.push(field.invalid(path.child(name), status[name] ?? 0, `cannot decrease the ${name} counter`));
  }
  const { startTime, completionTime } = status;
  if (completionTime !== undefined && old.completionTime !== undefined && completionTime !== old.completionTime) {
    errors.push(field.invalid(path.child('completionTime'), completionTime, 'field is immutable'));
  }
  const isResuming = holds(old, 'Suspended') && holds(status, 'Suspended', 'False');
  if (old.startTime !== undefined && startTime !== old.startTime && spec.suspend !== true && !isResuming) {
    const text = 'field is immutable for unsuspended job once set';
    errors.push(field.invalid(path.child('startTime'), startTime, text));
  }
  if (holds(old, 'SuccessCriteriaMet') && !is('SuccessCriteriaMet')) {
    errors.push(invalidConditions('cannot disable the SuccessCriteriaMet=True condition'));
  }
  if (holds(old, 'Complete') && !holds(old, 'SuccessCriteriaMet') && is('SuccessCriteriaMet')) {
    errors.push(invalidConditions('cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions'));
  }
  return errors;
}

function hasChanged(subject: Subject, status: StatusView, old: StatusView): boolean {
  if (subject === 'finished') return isFinished(status) !== isFinished(old);
  if (isCondition(subject)) return holds(status, subject) !== holds(old, subject);
  return !sameValue(status[subject], old[subject]);
}

/** Types of conditions begin with a capital letter, fields do not. */
function isCondition(subject: Exclude<Subject, 'finished'>): subject is Exclude<Subject, keyof JobStatus | 'finished'> {
  return /^[A-Z]/.test(subject);
}

function isFinished(status: StatusView): boolean {
  return holds(status, 'Complete') || holds(status, 'Failed');
}

function holds({ conditions = [] }: StatusView, type: string, value = 'True'): boolean {
  return conditions.some((condition) => condition.type === type && condition.status === value);
}
