import {
  DecodeError,
  decodeValue,
  field,
  type FieldError,
  FieldPath,
  formatFieldError,
  parseYaml,
  YamlSyntaxError,
} from '#machinery';
import { SettingsError } from '#process';
import { createProfile, type Profile } from '../profile';
import { defaultQueueSettings, type QueueSettings } from '../scheduling-queue';
import { configurationSchema, processFields } from './configuration-schema';
import { type KubeSchedulerConfiguration, type KubeSchedulerProfile } from './configuration';
import { readPluginArgs } from './plugin-args';
import { ignoredPlugins, isEnabled, selectPlugins, validatePlugins } from './plugin-selection';

export interface SchedulerConfiguration {
  readonly profiles: readonly Profile[];
  readonly queue: QueueSettings;
  /** The paths of fields that are valid, but have no effect here. */
  readonly ignored: readonly string[];
}

const API_VERSION = 'kubescheduler.config.k8s.io/v1';
const KIND = 'KubeSchedulerConfiguration';

const invalid = (problems: readonly string[]): SettingsError =>
  new SettingsError(problems.map((problem) => `the scheduler's configuration is invalid: ${problem}`));

/** Reads upstream's configuration file of the scheduler, YAML or JSON. @throws SettingsError with all problems */
export function readConfiguration(text: string): SchedulerConfiguration {
  const configuration = decode(text);
  const errors: FieldError[] = [];
  const root = FieldPath.root;
  const { apiVersion, kind, extenders = [], profiles = [] } = configuration;
  if (apiVersion !== API_VERSION) errors.push(field.notSupported(root.child('apiVersion'), apiVersion, [API_VERSION]));
  if (kind !== KIND) errors.push(field.notSupported(root.child('kind'), kind, [KIND]));
  if (extenders.length > 0) errors.push(field.forbidden(root.child('extenders'), 'extenders are not supported'));
  checkPercentage(configuration, root, errors);

  const given = profiles.length === 0 ? [{}] : profiles;
  const names = given.map(({ schedulerName }) => schedulerName ?? (given.length === 1 ? 'default-scheduler' : ''));
  const result = given.map((profile, index) => {
    const path = root.child('profiles').index(index);
    const name = names[index] ?? '';
    if (name === '') errors.push(field.required(path.child('schedulerName')));
    else if (names.indexOf(name) < index) errors.push(field.duplicate(path.child('schedulerName'), name));
    checkPercentage(profile, path, errors);
    return readProfile({ ...configuration, ...profile, schedulerName: name }, path, errors);
  });
  const queue = readQueue(configuration, root, errors);
  if (errors.length > 0) throw invalid(errors.map(formatFieldError));
  return { profiles: result, queue, ignored: ignoredFields(configuration) };
}

function ignoredFields(configuration: KubeSchedulerConfiguration): string[] {
  const inProfiles = (configuration.profiles ?? []).flatMap(({ plugins = {} }, index) =>
    ignoredPlugins(plugins).map((path) => `profiles[${index}].plugins.${path}`),
  );
  return [...Object.keys(processFields).filter((name) => Object.hasOwn(configuration, name)), ...inProfiles];
}

function decode(text: string): KubeSchedulerConfiguration {
  try {
    const { value, yamlDuplicates = [] } = parseYaml(text);
    const decoded = decodeValue(value, configurationSchema);
    const problems = [...yamlDuplicates, ...decoded.strictErrors];
    if (problems.length > 0) throw invalid(problems);
    return (decoded.value ?? {}) as KubeSchedulerConfiguration;
  } catch (error) {
    if (error instanceof DecodeError || error instanceof YamlSyntaxError) throw invalid([error.message]);
    throw error;
  }
}

function readProfile(profile: KubeSchedulerProfile, path: FieldPath, errors: FieldError[]): Profile {
  const { schedulerName, percentageOfNodesToScore, plugins = {} } = profile;
  const { args, preemption, errors: problems } = readPluginArgs(profile, path);
  errors.push(...problems);
  const { filters, scorers } = createProfile();
  const known = [...new Set([...filters, ...scorers.map(({ plugin }) => plugin)].map(({ name }) => name))];
  errors.push(...validatePlugins(plugins, known, path.child('plugins')));
  return createProfile({
    schedulerName,
    percentageOfNodesToScore,
    args,
    preemption: isEnabled('DefaultPreemption', 'postFilter', plugins) ? preemption : undefined,
    selectFilters: (names) => [...selectPlugins(names, plugins, ['preFilter', 'filter']).keys()],
    selectScorers: (names) => selectPlugins(names, plugins, ['preScore', 'score']),
  });
}

function checkPercentage(
  { percentageOfNodesToScore: value = 0 }: Pick<KubeSchedulerProfile, 'percentageOfNodesToScore'>,
  path: FieldPath,
  errors: FieldError[],
): void {
  if (value < 0 || value > 100)
    errors.push(field.invalid(path.child('percentageOfNodesToScore'), value, 'not in valid range [0-100]'));
}

function readQueue(configuration: KubeSchedulerConfiguration, root: FieldPath, errors: FieldError[]): QueueSettings {
  const { initialBackoffMs, maxBackoffMs } = defaultQueueSettings;
  const {
    podInitialBackoffSeconds: initial = initialBackoffMs / 1_000,
    podMaxBackoffSeconds: max = maxBackoffMs / 1_000,
  } = configuration;
  if (initial <= 0)
    errors.push(field.invalid(root.child('podInitialBackoffSeconds'), initial, 'must be greater than 0'));
  if (max < initial) {
    const text = 'must be greater than or equal to PodInitialBackoffSeconds';
    errors.push(field.invalid(root.child('podMaxBackoffSeconds'), max, text));
  }
  return { initialBackoffMs: initial * 1_000, maxBackoffMs: max * 1_000 };
}
