import { existsSync, type FSWatcher, lstatSync, readdirSync, readFileSync, statSync, watch } from 'node:fs';
import { dirname, join, posix, relative, resolve, sep } from 'node:path';
import { type Service, isWithin, type WatchRule } from '#compose';

/** Git's files, and the temporary files of editors. */
const alwaysIgnored = ['.git', '.idea', '*___jb_???___', '.#*', '#*#', '4913', '*~', '.*.sw?', '.*.kate-swp'].map(
  (name) => `**/${name}`,
);
const wildcards: Readonly<Record<string, string>> = { '**/': '(.*/)?', '**': '.*', '*': '[^/]*', '?': '[^/]' };

/** Patterns as in `.dockerignore`: each also matches what is below it, `!` makes an exception, and the last match decides. */
class Patterns {
  private readonly patterns;

  constructor(
    private readonly root: string,
    lines: readonly string[] = [],
  ) {
    this.patterns = lines.map((line) => {
      const glob = posix.normalize(line.replace(/^!/, '')).replace(/^\/|\/$/g, '');
      const source = glob.replace(
        /\*\*\/?|\[[^\]]+\]|[*?.+^${}()|[\]\\]/g,
        (part) => wildcards[part] ?? (part.length > 1 ? part : `\\${part}`),
      );
      return { glob, isException: line.startsWith('!'), expression: new RegExp(`^${source}(/|$)`) };
    });
  }

  matches(path: string): boolean {
    if (path === this.root || !isWithin(path, this.root)) return false;
    return this.patterns.findLast(({ expression }) => expression.test(this.relativeName(path)))?.isException === false;
  }

  /** Whether the path matches, and no exception can apply below it. */
  matchesTree(path: string): boolean {
    const mayBeBelow = (glob: string) => glob.startsWith(`${this.relativeName(path)}/`) || /[*?[].*\//.test(glob);
    return this.matches(path) && !this.patterns.some(({ glob, isException }) => isException && mayBeBelow(glob));
  }

  private relativeName(path: string): string {
    return relative(this.root, path).replaceAll(sep, '/');
  }
}

/** The files of one rule of `develop.watch`. Node's recursive watcher would also watch all of an ignored `node_modules`. */
export class WatchedFiles {
  /** The version of each path that exists. */
  private readonly versions = new Map<string, string>();
  private readonly watchers = new Map<string, FSWatcher>();
  private readonly touched = new Set<string>();
  private readonly unreadable = new Set<string>();
  private readonly ignored: Patterns[];
  private readonly included?: Patterns;

  constructor(
    readonly rule: WatchRule,
    build: Service['build'],
    private readonly onEvent: (error?: Error) => void,
  ) {
    const { path, ignore = [], include } = rule;
    this.ignored = [new Patterns(path, [...ignore, ...alwaysIgnored]), ...readDockerignore(build)];
    this.included = include?.length ? new Patterns(path, include) : undefined;
    // Editors replace a file, so only its directory sees every change.
    this.watch(dirname(path));
    this.touched.add(path);
  }

  /** The paths that were created, changed or deleted since the last call. The first call returns all. */
  takeChanges(): string[] {
    const changes = new Set<string>();
    for (const path of this.touched) {
      const isTree = this.watchers.has(path);
      const known = isTree ? [...this.versions.keys()].filter((one) => isWithin(one, path)) : [path];
      const before = new Map(known.map((one) => [one, this.versions.get(one)]));
      for (const one of known) {
        this.watchers.get(one)?.close();
        this.watchers.delete(one);
        this.versions.delete(one);
      }
      for (const one of [...this.scan(path), ...known])
        if (before.get(one) !== this.versions.get(one)) changes.add(one);
    }
    for (const root of this.unreadable) for (const path of changes) if (isWithin(path, root)) changes.delete(path);
    this.unreadable.clear();
    this.touched.clear();
    return [...changes].filter(
      (path) => !this.ignored.some((one) => one.matches(path)) && (this.included?.matches(path) ?? true),
    );
  }

  has(path: string): boolean {
    return this.versions.has(path);
  }

  isDirectory(path: string): boolean {
    return this.watchers.has(path);
  }

  private *scan(path: string): Generator<string> {
    if (this.ignored.some((patterns) => patterns.matchesTree(path))) return;
    try {
      const stats = path === this.rule.path ? statSync(path) : lstatSync(path);
      this.versions.set(path, stats.isDirectory() ? 'directory' : `${stats.ino} ${stats.ctimeMs} ${stats.size}`);
      yield path;
      if (!stats.isDirectory()) return;
      this.watch(path);
      for (const name of readdirSync(path)) yield* this.scan(join(path, name));
    } catch (error) {
      const { code = '' } = error as NodeJS.ErrnoException;
      if (['ENOENT', 'ENOTDIR'].includes(code)) return;
      if (!['EACCES', 'EPERM'].includes(code)) throw error;
      // An unreadable path neither hides other changes nor counts as deleted.
      this.unreadable.add(path);
      this.onEvent(error as Error);
    }
  }

  private watch(directory: string): void {
    const watcher = watch(directory, { persistent: false }, (_, name) => {
      const path = name === null ? this.rule.path : join(directory, name);
      if (!isWithin(path, this.rule.path)) return;
      this.touched.add(path);
      this.onEvent();
    });
    this.watchers.get(directory)?.close();
    this.watchers.set(directory, watcher.on('error', this.onEvent));
  }
}

function readDockerignore({ context, dockerfile = 'Dockerfile' }: Service['build'] = {}): Patterns[] {
  if (context === undefined) return [];
  const file = [`${dockerfile}.dockerignore`, '.dockerignore'].map((name) => resolve(context, name)).find(existsSync);
  const lines =
    file === undefined
      ? []
      : readFileSync(file, 'utf8')
          .split('\n')
          .map((line) => line.trim());
  return [
    new Patterns(
      context,
      lines.filter((line) => line !== '' && !line.startsWith('#')),
    ),
  ];
}
