import { existsSync, openSync, readFileSync, readSync } from 'node:fs';
import { createRequire, SourceMap, type SourceMapPayload } from 'node:module';
import { basename, join } from 'node:path';
import { Script } from 'node:vm';

/** The position and length of bytes in a file. */
type Range = readonly [start: number, length: number];

/** The modules of one package or folder. They are read and compiled together, when the first of them is required. */
export interface Part {
  /** The path of the package or folder. */
  readonly name: string;
  /** The number of its first module. Modules are numbered across all parts. */
  readonly first: number;
  readonly count: number;
  /** In the source file. */
  readonly source: Range;
  /** Its compiled code in the cache file. V8 ignores it if it was written by another version, or with other V8 flags. */
  readonly code?: Range;
}

/**
 * `dist/bundle/contents.json`, which `scripts/bundle.mjs` and `compile.ts` write. The two other files are named by their hashes,
 * so that copying another version over this one does not change them under a running process.
 */
export interface Contents {
  readonly sourceFile: string;
  readonly cacheFile?: string;
  /** The numbers of programs and other modules, by their paths in `dist`. */
  readonly entries: Readonly<Record<string, number>>;
  readonly parts: readonly Part[];
}

interface Module {
  exports: unknown;
}

/** The names that a module passes to `require`, the numbers of those modules, and the module's code. */
type Definition = readonly [
  names: readonly string[],
  numbers: readonly number[],
  run: (exports: unknown, require: (name: string) => unknown, module: Module, dist: string) => void,
];

const dist = join(__dirname, '../../..');
export const bundleFolder = join(dist, 'bundle');

/**
 * This process uses a file of V8's code cache only if its name has this suffix. V8 checks its own version and flags, but neither the
 * architecture nor Node's patches to V8. Node 20.20 accepts the code of Node 20.19, for example, and then runs it wrongly.
 */
export const cacheSuffix = `.${process.version}.${process.arch}.cache`;

/** Loads the modules of the bundle as Node.js loads CommonJS modules. */
export class Bundle {
  readonly contents = JSON.parse(readFileSync(join(bundleFolder, 'contents.json'), 'utf8')) as Contents;
  private readonly file = join(bundleFolder, this.contents.sourceFile);
  // The files stay open, so that a process keeps its version when a build or an upgrade deletes them.
  private readonly source = openSync(this.file, 'r');
  private readonly code = openCache(this.contents);
  private readonly requireExternal = createRequire(this.file);
  /** Maps a module's number to the part of the bundle that contains the module. */
  private readonly partOfModule = this.contents.parts.flatMap((part) => new Array<Part>(part.count).fill(part));
  private readonly definitions = new Map<Part, readonly Definition[]>();
  private readonly modules = new Map<number, Module>();

  /** @param onCompiled called for each part that is loaded */
  constructor(private readonly onCompiled?: (part: Part, script: Script) => void) {}

  /** Runs a program, or loads a module, by its path in `dist`. */
  loadEntry(path: string): unknown {
    const number = this.contents.entries[path];
    if (number === undefined) throw new Error(`${this.file} has no entry ${path}`);
    return this.require(number);
  }

  compile(part: Part): Script {
    const { source, code } = part;
    const filename = scriptName(this.contents.sourceFile, part);
    // The source is copied before the next read overwrites it. V8 needs the compiled code only during the constructor.
    const text = read(this.source, source).toString();
    const cachedData = code && this.code !== undefined ? read(this.code, code) : undefined;
    return new Script(text, { filename, cachedData });
  }

  require(number: number): unknown {
    const loaded = this.modules.get(number);
    if (loaded !== undefined) return loaded.exports;
    const [names, numbers, run] = this.definitionOf(number);
    const require = (name: string): unknown => {
      const bundled = numbers[names.indexOf(name)];
      return bundled === undefined ? this.requireExternal(name) : this.require(bundled);
    };
    require.resolve = this.requireExternal.resolve;
    require.cache = this.requireExternal.cache;
    const module: Module = { exports: {} };
    this.modules.set(number, module);
    let hasRun = false;
    // A module that throws is removed from the cache, as in Node.js. With `catch` and a rethrow, a crash would show this line
    // instead of the module's.
    try {
      run.call(module.exports, module.exports, require, module, dist);
      hasRun = true;
    } finally {
      if (!hasRun) this.modules.delete(number);
    }
    return module.exports;
  }

  private definitionOf(number: number): Definition {
    const part = this.partOfModule[number]!;
    let definitions = this.definitions.get(part);
    if (definitions === undefined) {
      const script = this.compile(part);
      this.onCompiled?.(part, script);
      definitions = script.runInThisContext() as Definition[];
      this.definitions.set(part, definitions);
    }
    return definitions[number - part.first]!;
  }
}

let bundle: Bundle | undefined;

/** Loads a program or module by its path in `dist`. A process has one bundle, so each module runs only once. */
export function loadEntry(path: string): unknown {
  if (bundle === undefined && process.sourceMapsEnabled) mapStackTraces();
  return (bundle ??= new Bundle()).loadEntry(path);
}

/** The name of a part in stack traces and debuggers. No file has this name, but the part's source map has it, with `.map`. */
export function scriptName(sourceFile: string, { name }: Part): string {
  return join(dist, 'parts', basename(sourceFile, '.js'), `${name.replace(/^dist\//, '')}.js`);
}

/** Does for the bundle what `--enable-source-maps` does for files: Node.js ignores the source map of a `vm.Script`. */
function mapStackTraces(): void {
  const format = Error.prepareStackTrace?.bind(Error);
  if (format === undefined) return;
  const maps = new Map<string, SourceMap | undefined>();
  const mapFrame = (stack: string, frame: NodeJS.CallSite): string => {
    const script = frame.getFileName() ?? '';
    // Compiled code may have the path of the machine that built it.
    const [part] = /parts[\\/][\da-f]{12}[\\/].*/.exec(script) ?? [];
    if (part === undefined) return stack;
    const file = join(dist, `${part}.map`);
    if (!maps.has(file)) maps.set(file, readSourceMap(file));
    const [line, column] = [frame.getLineNumber() ?? 0, frame.getColumnNumber() ?? 0];
    const origin = maps.get(file)?.findOrigin(line, column);
    if (origin === undefined || !('fileName' in origin)) return stack;
    const position = `${join(file, '..', origin.fileName)}:${origin.lineNumber}:${origin.columnNumber}`;
    return stack.replace(`${script}:${line}:${column}`, () => position);
  };
  Error.prepareStackTrace = (error, frames): unknown => {
    const stack: unknown = format(error, frames);
    return typeof stack === 'string' ? frames.reduce(mapFrame, stack) : stack;
  };
}

/** Packages have no maps, and an upgrade deletes the maps of a running process. */
function readSourceMap(file: string): SourceMap | undefined {
  return existsSync(file) ? new SourceMap(JSON.parse(readFileSync(file, 'utf8')) as SourceMapPayload) : undefined;
}

function openCache({ cacheFile }: Contents): number | undefined {
  if (!cacheFile?.endsWith(cacheSuffix)) return undefined;
  try {
    return openSync(join(bundleFolder, cacheFile), 'r');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Enough for the usual parts. The operating system provides only the pages that are written. */
const READ_BUFFER_BYTES = 1 << 20;

/**
 * All reads share one buffer until the next full garbage collection. With a buffer for each read, a start would leave megabytes of holes
 * in the heap of malloc, which the operating system does not get back.
 */
let readBuffer: WeakRef<Buffer> | undefined;

/** @returns bytes that are valid until the next call */
function read(descriptor: number, [start, length]: Range): Buffer {
  let buffer = readBuffer?.deref();
  if (buffer === undefined || buffer.length < length) {
    buffer = Buffer.allocUnsafeSlow(Math.max(length, READ_BUFFER_BYTES));
    readBuffer = new WeakRef(buffer);
  }
  const bytes = buffer.subarray(0, length);
  if (readSync(descriptor, bytes, 0, length, start) < length) {
    throw new Error(`the bundle in ${bundleFolder} is truncated; build or install Nestor again`);
  }
  return bytes;
}
