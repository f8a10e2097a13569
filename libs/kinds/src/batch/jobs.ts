import { type Job, type JobSpec, resources } from '#api';
import { type DeepReadonly, isConditionTrue, jsonEquals } from '#machinery';
import { humanDuration } from '../common/duration';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { selectorText } from '../common/text';
import { setPodTemplateDefaults } from '../pods/pod-defaults';
import { type ResourceStrategy } from '../strategy';
import { templateColumns } from '../workloads/template-columns';
import { generatedLabels, jobValidation, uidLabel } from './job-validation';
import { validateJobStatus } from './job-status-validation';

export const jobs: ResourceStrategy<Job> = {
  resource: resources.jobs,
  ...jobValidation,

  setDefaults(job) {
    const { spec } = job;
    if (spec === undefined) return;
    if (spec.completions === undefined && spec.parallelism === undefined) {
      spec.completions = 1;
      spec.parallelism = 1;
    }
    spec.parallelism ??= 1;
    setJobSpecDefaults(spec);
    copyTemplateLabels(job, spec);
    setNestedJobDefaults(spec);
  },

  prepareForCreate(job) {
    if (job.spec === undefined || job.spec.manualSelector === true) return;
    const { labels } = job.spec.template.metadata ?? {};
    const sharesLabels = labels !== undefined && jsonEquals(job.metadata?.labels, labels);
    selectByUid(job, job.spec);
    if (sharesLabels) (job.metadata ??= {}).labels = { ...job.spec.template.metadata?.labels };
  },

  // Runs after validation, so that errors only mention the template's labels.
  canonicalize(job) {
    if (job.spec !== undefined) copyTemplateLabels(job, job.spec);
  },

  subresources: { status: { validateUpdate: validateJobStatus } },
  fieldSelectors: { 'status.successful': ({ status }) => String(status?.succeeded ?? 0) },
  unknownFieldMessage: (field) => `field label "${field}" not supported for Job`,
  defaultPropagation: 'orphan',
  warningsOnDelete: (namesPolicy) =>
    namesPolicy
      ? []
      : [
          'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set ' +
            'propagationPolicy=Orphan to suppress this warning',
        ],

  table: tableOf(resources.jobs, [
    nameColumn,
    { name: 'Status', about: 'Status of the job.', cell: statusOf },
    { name: 'Completions', about: '.status.succeeded', cell: completionsOf },
    { name: 'Duration', about: 'Time required to complete the job.', cell: durationOf },
    ageColumn,
    ...templateColumns<Job>(({ spec }) => spec?.template),
    { name: 'Selector', wide: true, about: '.spec.selector', cell: ({ spec }) => selectorText(spec?.selector) },
  ]),
};

/** The defaults that also apply to the job template of a CronJob. */
export function setNestedJobDefaults(spec: JobSpec | undefined): void {
  for (const { onPodConditions = [] } of spec?.podFailurePolicy?.rules ?? []) {
    for (const pattern of onPodConditions) pattern.status ||= 'True';
  }
  setPodTemplateDefaults(spec?.template);
}

function setJobSpecDefaults(spec: JobSpec): void {
  spec.completionMode ??= 'NonIndexed';
  spec.suspend ??= false;
  // With a backoff limit per index, the limit for the whole job is disabled by default.
  spec.backoffLimit ??= spec.backoffLimitPerIndex === undefined ? 6 : 2_147_483_647;
  spec.podReplacementPolicy ??= spec.podFailurePolicy === undefined ? 'TerminatingOrFailed' : 'Failed';
  spec.manualSelector ??= false;
}

/** Copies the template's labels to a job without labels. */
function copyTemplateLabels(job: Job, { template }: JobSpec): void {
  const metadata = (job.metadata ??= {});
  const labels = template.metadata?.labels;
  if (labels !== undefined && Object.keys(metadata.labels ?? {}).length === 0) metadata.labels = { ...labels };
}

/** Selects pods by the job's UID, so that jobs with equal templates do not share pods. */
function selectByUid(job: Job, spec: JobSpec): void {
  const { name = '', uid = '' } = job.metadata ?? {};
  const metadata = (spec.template.metadata ??= {});
  const labels = (metadata.labels ??= {});
  for (const [label, value] of Object.entries(generatedLabels(name, uid))) {
    if (!Object.hasOwn(labels, label)) labels[label] = value;
  }
  const selector = (spec.selector ??= {});
  selector.matchLabels ??= {};
  if (!Object.hasOwn(selector.matchLabels, uidLabel)) selector.matchLabels[uidLabel] = uid;
}

/** Order in which conditions determine the displayed status; `Running` if none holds. */
const conditionOrder = ['Complete', 'Failed', 'Suspended', 'FailureTarget', 'SuccessCriteriaMet'] as const;

function statusOf({ metadata, status }: DeepReadonly<Job>): string {
  const holds = (wanted: string): boolean => isConditionTrue(status, wanted);
  const [complete, failed, ...others] = conditionOrder;
  if (holds(complete)) return complete;
  if (holds(failed)) return failed;
  if (metadata?.deletionTimestamp !== undefined) return 'Terminating';
  return others.find(holds) ?? 'Running';
}

function completionsOf({ spec, status }: DeepReadonly<Job>): string {
  const succeeded = status?.succeeded ?? 0;
  if (spec?.completions !== undefined) return `${succeeded}/${spec.completions}`;
  const parallelism = spec?.parallelism ?? 0;
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`;
}

function durationOf({ status }: DeepReadonly<Job>, nowMs: number): string {
  if (status?.startTime === undefined) return '';
  const end = status.completionTime === undefined ? nowMs : Date.parse(status.completionTime);
  return humanDuration(end - Date.parse(status.startTime));
}
