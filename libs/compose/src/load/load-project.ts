import { existsSync } from 'node:fs';
import { setOwn } from '#machinery';
import { collectError, ComposeError, positionOf, throwAll } from '../problems';
import { type Named, type Project, splitJobs } from '../project';
import { checkProject, reportLimitations, selectServices } from './check-project';
import { withImagesOfCopy } from './copy-images';
import { parseDotenv, parseRawEnv } from './dotenv';
import { readText } from './files';
import { type EmptyVariable, type Interpolation, type Lookup } from './interpolate';
import { type ComposeFile, type Network, type PreStartHook, type Service } from './keys';
import { locateProject, type ProjectOptions } from './locate';
import { mergeDocuments } from './merge-files';
import { type Dictionary } from './shapes';

type FileInterpolation = Required<Omit<Interpolation, 'path'>>;

interface LoadOptions {
  /** False for commands that start nothing, so that they work without the `env_file` of a service. */
  readonly readsEnvFiles?: boolean;
  /** Finds more that the command needs. The error names it together with missing variables, env files and definitions. */
  readonly findMissing?: (project: Project) => ComposeError[];
}

/**
 * Reads a project as `docker compose` does. Reports the keys of the selected services that have no effect.
 * @param named the services to run, with those that they depend on; default: all of the active profiles
 * @throws ComposeError
 */
export function loadProject(
  options: ProjectOptions,
  named: readonly string[] = [],
  { readsEnvFiles = true, findMissing }: LoadOptions = {},
): Project {
  const missing: ComposeError[] = [];
  try {
    const project = readProject(options, named, readsEnvFiles, missing);
    missing.push(...(findMissing?.(project) ?? []));
    return options.copy === undefined ? project : withImagesOfCopy(project, options.copy.name);
  } finally {
    // Any other error may only be a result of what is missing.
    throwAll(missing);
  }
}

function readProject(
  options: ProjectOptions,
  named: readonly string[],
  readsEnvFiles: boolean,
  missing: ComposeError[],
): Project {
  const { note } = options;
  const { name, directory, files, documents, lookup: find } = locateProject(options);
  const variables = new Map<string, string | undefined>();
  const lookup: Lookup = (variable) => variables.set(variable, find(variable)).get(variable);
  const empty: EmptyVariable[] = [];
  const file = mergeDocuments(documents, { lookup, note, missing, empty, directory, including: [] });
  const all = withJobs(file);
  if (Object.keys(all).length === 0) throw new ComposeError(documents[0]?.position, 'the project has no services');
  const listedProfiles = (lookup('COMPOSE_PROFILES') ?? '').split(',').map((profile) => profile.trim());
  const selected = selectServices(all, named, options.profiles?.length ? options.profiles : listedProfiles, note);
  const resolved = Object.fromEntries(
    (readsEnvFiles ? selected : []).map((key) => [
      key,
      withVariables(all[key] ?? {}, { lookup, note, missing, empty }),
    ]),
  );
  const inactive = Object.keys(all).filter((key) => !selected.includes(key));
  const project = {
    name,
    directory,
    files,
    lookup,
    variables,
    emptyVariables: empty.filter(({ path }) => !inactive.some((key) => path?.startsWith(`services.${key}.`))),
    selected,
    services: { ...all, ...resolved },
    networks: withNames<Network>({ default: {}, ...file.networks }, name),
    volumes: withNames(file.volumes, name),
    configs: withNames(file.configs, name),
    secrets: withNames(file.secrets, name),
  };
  checkProject(project, missing);
  reportLimitations({ ...file, ...splitJobs(resolved) }, note);
  return project;
}

/** Services and jobs share one set of names. */
function withJobs({ services = {}, jobs = {} }: ComposeFile): Dictionary<Service> {
  const all: Record<string, Service> = { ...services };
  for (const [name, job] of Object.entries(jobs)) {
    if (Object.hasOwn(services, name))
      throw new ComposeError(positionOf(jobs, name), `${name} is both a service and a job; rename one of them`);
    setOwn(all, name, { triggers: {}, ...job });
  }
  return all;
}

function withNames<T extends Pick<Network, 'name' | 'external'>>(
  resources: Dictionary<T> | undefined,
  project: string,
): Dictionary<Named<T>> {
  const entries = Object.entries(resources ?? {}).map(([key, resource]): [string, Named<T>] => {
    const { external = false } = resource;
    const given = (typeof external === 'object' && external.name) || resource.name;
    const isExternal = external !== false;
    return [key, { ...resource, external: isExternal, name: given || (isExternal ? key : `${project}_${key}`) }];
  });
  return Object.fromEntries(entries);
}

/** Moves the variables of `env_file` into `environment`, and the labels of `label_file` into `labels`. */
function withVariables(service: Service, interpolation: FileInterpolation): Service {
  const { lookup, note } = interpolation;
  const { env_file: envFiles, label_file: labelFiles = [], build, pre_start: hooks, ...rest } = service;
  const environment = withInherited(service.environment, lookup);
  const labels = new Map<string, string>();
  for (const path of labelFiles)
    parseDotenv(readText(path, positionOf(service, 'label_file')), path, labels, { note, lookup: () => undefined });
  const resolveHook = ({ env_file: ownFiles, ...hook }: PreStartHook): PreStartHook => {
    const own = withInherited(hook.environment, lookup);
    const fromFiles = Object.entries(readEnvFiles(ownFiles, { ...environment, ...own }, interpolation));
    // A hook inherits the service's `environment`, which wins over every file.
    const added = fromFiles.filter(([name]) => !Object.hasOwn(environment, name));
    return { ...hook, environment: { ...Object.fromEntries(added), ...own } };
  };
  const resolveExec = <T extends Pick<Service, 'environment'>>(hook: T): T => ({
    ...hook,
    environment: withInherited(hook.environment, lookup),
  });
  return {
    ...rest,
    environment: { ...readEnvFiles(envFiles, environment, interpolation), ...environment },
    labels: { ...Object.fromEntries(labels), ...service.labels },
    ...(build && { build: { ...build, args: withInherited(build.args, lookup) } }),
    ...(hooks && { pre_start: hooks.map(resolveHook) }),
    ...(service.post_start && { post_start: service.post_start.map(resolveExec) }),
    ...(service.pre_stop && { pre_stop: service.pre_stop.map(resolveExec) }),
  };
}

function readEnvFiles(
  envFiles: Service['env_file'] = [],
  environment: Dictionary<string | null>,
  { lookup, note, missing, empty }: FileInterpolation,
): Dictionary<string> {
  const variables = new Map<string, string>();
  const context = { note, empty, lookup: (name: string) => lookup(name) ?? environment[name] ?? undefined };
  for (const envFile of envFiles) {
    const { path, required, format } = envFile;
    if (required === false && !existsSync(path)) continue;
    const text = collectError(missing, () => readText(path, positionOf(envFile))) ?? '';
    (format === 'raw' ? parseRawEnv : parseDotenv)(text, path, variables, context);
  }
  return Object.fromEntries(variables);
}

/** A variable without a value takes that of the environment. */
function withInherited(variables: Dictionary<string | null> = {}, lookup: Lookup): Dictionary<string | null> {
  return Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, value ?? lookup(name) ?? null]));
}
