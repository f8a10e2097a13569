import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { ComposeError, type Note } from '../problems';
import { parseDotenv } from './dotenv';
import { isReadableAsFile, readText, standardInput } from './files';
import { type Lookup } from './interpolate';
import { text } from './shapes';
import { parseYamlTrees, type YamlNode } from './yaml-tree';

/** A second instance of a project, in another namespace. It keeps the project's name, and so the names of its claims and networks. */
export interface ProjectCopy {
  readonly name: string;
  /** The project name of the original. It overrides the name that Compose would derive from the copy's directory. */
  readonly project: string;
}

/** Docker's options that select a project. */
export interface ProjectOptions {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly files?: readonly string[];
  readonly projectName?: string;
  readonly projectDirectory?: string;
  readonly envFiles?: readonly string[];
  readonly profiles?: readonly string[];
  readonly copy?: ProjectCopy;
  readonly note: Note;
}

export interface ProjectSource {
  readonly name: string;
  readonly directory: string;
  readonly files: readonly string[];
  /** The documents of all files, in the order in which they are merged. */
  readonly documents: readonly YamlNode[];
  /** The environment, and then `.env`. */
  readonly lookup: Lookup;
}

const fileNames = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const overrideNames = ['compose', 'docker-compose'].flatMap((name) => [
  `${name}.override.yml`,
  `${name}.override.yaml`,
]);

/** The paths of a project's files, which need not exist or be valid. @throws ComposeError */
export function locateFiles(options: ProjectOptions, first = firstVariables(options)): string[] {
  const { cwd, note } = options;
  const listed = first('COMPOSE_FILE')?.split(first('COMPOSE_PATH_SEPARATOR') || delimiter);
  const named = (options.files?.length ? options.files : (listed ?? [])).filter((file) => file !== '');
  const absolute = named.map((file) => (file === standardInput ? file : resolve(cwd, file)));
  return absolute.length > 0 ? absolute : findDefaultFiles(directoryOf(options.files ?? [], options), note);
}

/** Where relative paths of the project start. Reads no Compose file. @throws ComposeError */
export function locateDirectory(options: ProjectOptions): string {
  return directoryOf(locateFiles(options), options);
}

/** Finds the files, the variables and the name of a project, as Docker does. @throws ComposeError */
export function locateProject(options: ProjectOptions): ProjectSource {
  const { note } = options;
  // `.env` may set COMPOSE_FILE, so it is read before the files are known, and again beside the first file.
  const firstDirectory = directoryOf(options.files ?? [], options);
  const first = firstVariables(options);
  const files = locateFiles(options, first);
  const directory = directoryOf(files, options);
  const variables = directory === firstDirectory ? first : withEnvFiles(first, envFilesIn(directory, options), note);
  const documents = files.flatMap((file) => parseYamlTrees(readText(file), file));
  const name = givenName(options, variables) ?? derivedName(documents, directory, variables, note);
  return {
    name,
    directory,
    files,
    documents,
    lookup: (key) => (key === 'COMPOSE_PROJECT_NAME' ? name : variables(key)),
  };
}

/** The project's name. Reads no more than it must, so that a mistake in a file does not keep a project from being removed. */
export function projectNameOf(options: ProjectOptions): string {
  return givenName(options, (name) => options.env[name]) ?? locateProject(options).name;
}

/** Adds the variables of the files to `outer`, whose own values win. */
export function withEnvFiles(outer: Lookup, files: readonly string[], note: Note): Lookup {
  const variables = new Map<string, string>();
  for (const file of files) parseDotenv(readText(file), file, variables, { lookup: outer, note });
  return (name) => outer(name) ?? variables.get(name);
}

function firstVariables(options: ProjectOptions): Lookup {
  const environment = new Map(Object.entries(options.env));
  const files = envFilesIn(directoryOf(options.files ?? [], options), options);
  return withEnvFiles((name) => environment.get(name), files, options.note);
}

function directoryOf(files: readonly string[], { cwd, projectDirectory }: ProjectOptions): string {
  const file = files.find((one) => one !== standardInput);
  return resolve(cwd, projectDirectory ?? (file === undefined ? '' : dirname(file)));
}

function envFilesIn(directory: string, { cwd, env, envFiles = [] }: ProjectOptions): string[] {
  const named = envFiles.length > 0 ? envFiles : (env['COMPOSE_ENV_FILES']?.split(',').filter(Boolean) ?? []);
  if (named.length > 0) return named.map((file) => resolve(cwd, file));
  if (/^(1|t|true)$/i.test(env['COMPOSE_DISABLE_ENV_FILE'] ?? '')) return [];
  return [join(directory, '.env')].filter(isReadableAsFile);
}

function findDefaultFiles(start: string, note: Note): string[] {
  for (let directory = start; ; directory = dirname(directory)) {
    const firstOf = (candidates: readonly string[]): string[] => {
      const found = candidates.filter((name) => isReadableAsFile(join(directory, name)));
      if (found.length > 1) note(undefined, `${directory} has ${found.join(' and ')}; using ${found[0]}`);
      return found.slice(0, 1).map((name) => join(directory, name));
    };
    const main = firstOf(fileNames);
    if (main.length > 0) return [...main, ...firstOf(overrideNames)];
    if (directory === dirname(directory))
      throw new ComposeError(undefined, `there is no compose.yaml in ${start} or above it; name a file with -f`);
  }
}

function givenName({ projectName, copy }: ProjectOptions, lookup: Lookup): string | undefined {
  const name = copy?.project || projectName || lookup('COMPOSE_PROJECT_NAME') || undefined;
  if (name === undefined || name === normalizeName(name)) return name;
  const rule = 'use lower-case letters, digits, - and _, and start with a letter or digit';
  throw new ComposeError(undefined, `"${name}" is no valid project name; ${rule}`);
}

function derivedName(documents: readonly YamlNode[], directory: string, lookup: Lookup, note: Note): string {
  const nodes = documents.map((document) => (document.kind === 'mapping' ? document.entries.get('name') : undefined));
  const node = nodes.findLast((one) => one?.kind === 'scalar');
  const written = node === undefined ? '' : text.decode(node, { lookup, note, directory, path: 'name' });
  const name = normalizeName(written) || normalizeName(basename(directory));
  if (name === '') throw new ComposeError(undefined, `${directory} gives the project no name; choose one with -p`);
  return name;
}

function normalizeName(name: string): string {
  return name
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');
}
