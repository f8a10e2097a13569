import { type JobSpec, type JobStatus } from '#api';
import { problemsOf, updateProblemsOf } from '../common/strategy.fixture';
import { jobs } from './jobs';

const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'app:1' }] } };
const metadata = { name: 'j', uid: 'u' };

describe('a new job is rejected if', () => {
  const indexed = { completionMode: 'Indexed', completions: 3 };
  it.each<[string, object, string[]]>([
    [
      'its labels are the labels of another job',
      { template: { ...template, metadata: { labels: { 'batch.kubernetes.io/controller-uid': 'x' } } } },
      [
        'spec.template.metadata.labels[batch.kubernetes.io/controller-uid]: Invalid value: {"batch.kubernetes.io/controller-uid":"x","batch.kubernetes.io/job-name":"j","controller-uid":"u","job-name":"j"}: must be \'u\'',
        'spec.template.metadata.labels: Invalid value: {"batch.kubernetes.io/controller-uid":"x","batch.kubernetes.io/job-name":"j","controller-uid":"u","job-name":"j"}: `selector` does not match template `labels`',
      ],
    ],
    [
      'its completion mode is unknown',
      { completionMode: 'Odd' },
      ['spec.completionMode: Unsupported value: "Odd": supported values: "NonIndexed", "Indexed"'],
    ],
    [
      'its status could become too large',
      { completionMode: 'Indexed', completions: 100_001, parallelism: 10_001, backoffLimitPerIndex: 1 },
      [
        'spec.maxFailedIndexes: Required value: must be specified when completions is above 100000',
        'spec.parallelism: Invalid value: 10001: must be less than or equal to 10000 when completions are above 100000 and used with backoff limit per index',
      ],
    ],
    [
      'its success policy names indexes that it does not have',
      { ...indexed, successPolicy: { rules: [{ succeededIndexes: '0,2-3' }] } },
      [
        'spec.successPolicy.rules[0].succeededIndexes: Invalid value: "0,2-3": error parsing succeededIndexes: too large index: "3"',
      ],
    ],
    [
      'its success policy needs more successes than possible',
      { ...indexed, successPolicy: { rules: [{ succeededIndexes: '0-1', succeededCount: 4 }] } },
      [
        'spec.successPolicy.rules[0].succeededCount: Invalid value: 4: must be less than or equal to 3 (the number of specified completions)',
        'spec.successPolicy.rules[0].succeededCount: Invalid value: 4: must be less than or equal to 2 (the number of indexes in the specified succeededIndexes field)',
      ],
    ],
    [
      'a rule of its pod failure policy matches nothing',
      { podFailurePolicy: { rules: [{ action: 'Ignore' }] } },
      ['spec.podFailurePolicy.rules[0]: Invalid value: specifying one of OnExitCodes and OnPodConditions is required'],
    ],
  ])('%s', (_name, spec, problems) => {
    expect(problemsOf(jobs, { metadata, spec: { template, ...spec } })).toEqual(problems);
  });

  it('host names of its pods would be too long', () => {
    const name = 'j'.repeat(62);
    expect(problemsOf(jobs, { metadata: { name, uid: 'u' }, spec: { template, ...indexed } })).toEqual([
      `metadata.name: Invalid value: "${name}": will not able to create pod with invalid DNS label: ${name}-2`,
    ]);
  });
});

describe('a status update of a job', () => {
  const startTime = '2026-01-01T00:00:00Z';
  const completionTime = '2026-01-01T00:01:00Z';
  const is = (...types: string[]): Pick<JobStatus, 'conditions'> => ({
    conditions: types.map((type) => ({ type, status: 'True' })),
  });
  const complete = { ...is('SuccessCriteriaMet', 'Complete'), startTime, completionTime, succeeded: 1 };
  const failed = { ...is('FailureTarget', 'Failed'), startTime, failed: 1 };
  const problems = (old: JobStatus, status: JobStatus, spec: Partial<JobSpec> = {}): string[] =>
    updateProblemsOf(
      jobs,
      { metadata, spec: { template, ...spec }, status: old },
      { metadata, spec: { template, ...spec }, status },
      'status',
    );

  it.each<[string, JobStatus, JobStatus, Partial<JobSpec>?]>([
    ['can complete it', { startTime, active: 1 }, complete],
    ['can fail it', { startTime, active: 1 }, failed],
    [
      'can complete a suspended job without work',
      {},
      { ...complete, startTime: undefined },
      { suspend: true, completions: 0 },
    ],
    [
      'can start a resumed job',
      { startTime, ...is('Suspended') },
      { startTime: completionTime, conditions: [{ type: 'Suspended', status: 'False' }] },
    ],
    [
      'can drop results of a smaller indexed job',
      { succeeded: 2, completedIndexes: '0,2' },
      { succeeded: 1, completedIndexes: '0' },
      { completionMode: 'Indexed', completions: 2, parallelism: 2 },
    ],
    [
      'can change something else if indexes are out of range',
      { completedIndexes: '5' },
      { completedIndexes: '5', active: 1 },
      { completionMode: 'Indexed', completions: 2, parallelism: 2 },
    ],
  ])('%s', (_name, old, status, spec = {}) => {
    expect(problems(old, status, spec)).toEqual([]);
  });

  it.each<[string, JobStatus, JobStatus, string, Partial<JobSpec>?]>([
    [
      'reopen a finished job',
      complete,
      { startTime, succeeded: 1, ...is('SuccessCriteriaMet') },
      'status.conditions: Invalid value: cannot disable the terminal Complete=True condition',
    ],
    [
      'complete a job without the interim condition',
      { startTime },
      { ...complete, ...is('Complete') },
      'status.conditions: Invalid value: cannot set Complete=True condition without the SuccessCriteriaMet=true condition',
    ],
    [
      'fail a job without the interim condition',
      { startTime },
      { ...failed, ...is('Failed') },
      'status.conditions: Invalid value: cannot set Failed=True condition without the FailureTarget=true condition',
    ],
    [
      'complete a job without a time',
      { startTime },
      { ...complete, completionTime: undefined },
      'status.completionTime: Required value: completionTime is required for Complete jobs',
    ],
    [
      'complete a job before its start',
      { startTime },
      { ...complete, completionTime: '2025-12-31T00:00:00Z' },
      'status.completionTime: Invalid value: "2025-12-31T00:00:00Z": must be equal to or after `startTime`',
    ],
    [
      'finish a job with running pods',
      { startTime },
      { ...failed, active: 1 },
      'status.active: Invalid value: 1: active>0 is invalid for finished job',
    ],
    [
      'finish a job with terminating pods',
      { startTime },
      { ...failed, terminating: 1 },
      'status.terminating: Invalid value: 1: terminating>0 is invalid for finished job',
    ],
    [
      'finish a job with uncounted pods',
      { startTime },
      { ...failed, uncountedTerminatedPods: { failed: ['a'] } },
      'status.uncountedTerminatedPods: Invalid value: {"Succeeded":null,"Failed":["a"]}: must be empty for finished job',
    ],
    [
      'count less than before',
      { failed: 2 },
      { failed: 1 },
      'status.failed: Invalid value: 1: cannot decrease the failed counter',
    ],
    [
      'restart the time of a running job',
      { startTime },
      { startTime: completionTime },
      `status.startTime: Invalid value: "${completionTime}": field is immutable for unsuspended job once set`,
    ],
    [
      'report more ready than active pods',
      {},
      { ready: 2, active: 1 },
      'status.ready: Invalid value: 2: cannot set more ready pods than active',
    ],
    [
      'mention a pod twice',
      {},
      { uncountedTerminatedPods: { succeeded: ['a'], failed: ['a'] } },
      'status.uncountedTerminatedPods.failed[0]: Duplicate value: "a"',
    ],
    [
      'set indexes of a job without',
      {},
      { completedIndexes: '0' },
      'status.completedIndexes: Invalid value: "0": cannot set non-empty completedIndexes when non-indexed completion mode',
    ],
    [
      'set indexes in the wrong order',
      {},
      { completedIndexes: '3,1' },
      'status.completedIndexes: Invalid value: "3,1": error parsing completedIndexes: non-increasing order, previous: 3, current: 1',
      { completionMode: 'Indexed', completions: 5 },
    ],
    [
      'complete and fail an index',
      {},
      { completedIndexes: '0-3', failedIndexes: '2' },
      'status.failedIndexes: Invalid value: "2": failedIndexes and completedIndexes overlap at index: 2',
      { completionMode: 'Indexed', completions: 5, backoffLimitPerIndex: 1 },
    ],
  ])('cannot %s', (_name, old, status, problem, spec = {}) => {
    expect(problems(old, status, spec)).toEqual([problem]);
  });
});
