import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { type Target } from './convert/context';
import { convertProject, type Plan } from './convert/convert-project';
import { loadProject } from './load/load-project';
import { type ProjectOptions } from './load/locate';
import { ComposeError, type Position, type Note } from './problems';
import { type Project } from './project';

export const anyCluster: Target = { namespace: 'shop', isManaged: false };
export const localCluster: Target = { namespace: 'shop', isManaged: true, local: { podCidrs: ['10.244.0.0/24'] } };

/** The content of `compose.yaml`, or of several files by their paths. */
type Files = string | Readonly<Record<string, string | Buffer>>;
type Options = Partial<ProjectOptions> & { readonly services?: readonly string[] };

function shown(position: Position | undefined, message: string): string {
  return position === undefined ? message : `${basename(position.file)}:${position.line}: ${message}`;
}

/** Calls `use` while the files are in a directory named `shop`. */
export function withFiles<T>(files: Files, use: (directory: string) => T): T {
  const root = mkdtempSync(join(tmpdir(), 'nestor-compose-'));
  const directory = join(root, 'shop');
  for (const [path, content] of Object.entries(typeof files === 'string' ? { 'compose.yaml': files } : files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), content);
  }
  try {
    return use(directory);
  } finally {
    rmSync(root, { recursive: true });
  }
}

/** Notes and errors start with file and line. */
function withProject<T>(
  files: Files,
  options: Options,
  use: (project: Project, note: Note) => T,
): T & { warnings: string[] } {
  const warnings: string[] = [];
  const note: Note = (position, message) => void warnings.push(shown(position, message));
  try {
    return withFiles(files, (directory) => {
      const cwd = join(directory, options.cwd ?? '');
      return { ...use(loadProject({ env: {}, ...options, cwd, note }, options.services), note), warnings };
    });
  } catch (error) {
    throw error instanceof ComposeError ? new Error(shown(error.position, error.message)) : error;
  }
}

export function load(files: Files, options: Options = {}): Project & { warnings: string[] } {
  return withProject(files, options, (project) => project);
}

export function convert(files: Files, target = localCluster): Plan & { warnings: string[] } {
  return withProject(files, {}, (project, note) => convertProject({ project, target, note }));
}

/** A file with the service `web`, whose further keys start at line 4. */
export function web(...lines: string[]): string {
  return ['services:', '  web:', '    image: web', ...lines.map((line) => `    ${line}`), ''].join('\n');
}
