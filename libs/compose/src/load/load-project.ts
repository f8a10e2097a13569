import { existsSync } from 'node:fs';
import { collectError, ComposeError, positionOf, throwAll } from '../problems';
import { type Named, type Project } from '../project';
import { checkProject, reportLimitations, selectServices } from './check-project';
import { withImagesOfCopy } from './copy-images';
import { parseDotenv, parseRawEnv } from './dotenv';
import { readText } from './files';
import { type EmptyVariable, type Interpolation, type Lookup } from './interpolate';
import { type Network, type Service } from './keys';
import { locateProject, type ProjectOptions } from './locate';
import { mergeDocuments } from './merge-files';
import { type Dictionary } from './shapes';

interface LoadOptions {
  /** False for commands that start nothing, so that they work without the `env_file` of a service. */
  readonly readsEnvFiles?: boolean;
  /** Finds more that the command needs. The error names it together with missing variables, env files and definitions. */
  readonly findMissing?: (project: Project) => ComposeError[];
}

/**
 * Reads a project as `docker compose` does. Warns about the keys of the selected services that have no effect.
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
  const all = file.services ?? {};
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
  reportLimitations({ ...file, services: resolved }, note);
  return project;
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
function withVariables(
  service: Service,
  { lookup, note, missing, empty }: Required<Omit<Interpolation, 'path'>>,
): Service {
  const { env_file: envFiles = [], label_file: labelFiles = [], ...rest } = service;
  const environment = withInherited(service.environment, lookup);
  const variables = new Map<string, string>();
  const context = { note, empty, lookup: (name: string) => lookup(name) ?? environment[name] ?? undefined };
  for (const envFile of envFiles) {
    const { path, required, format } = envFile;
    if (required === false && !existsSync(path)) continue;
    const text = collectError(missing, () => readText(path, positionOf(envFile))) ?? '';
    (format === 'raw' ? parseRawEnv : parseDotenv)(text, path, variables, context);
  }
  const labels = new Map<string, string>();
  for (const path of labelFiles)
    parseDotenv(readText(path, positionOf(service, 'label_file')), path, labels, { note, lookup: () => undefined });
  return {
    ...rest,
    environment: { ...Object.fromEntries(variables), ...environment },
    labels: { ...Object.fromEntries(labels), ...service.labels },
    ...(service.build && { build: { ...service.build, args: withInherited(service.build.args, lookup) } }),
  };
}

/** A variable without a value takes that of the environment. */
function withInherited(variables: Dictionary<string | null> = {}, lookup: Lookup): Dictionary<string | null> {
  return Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, value ?? lookup(name) ?? null]));
}
