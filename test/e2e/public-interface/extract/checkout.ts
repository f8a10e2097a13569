import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { compileFunction } from 'node:vm';

const NOT_PRODUCT = /\.(spec|fixture|contract|d)\.ts$|\/(testing|generated|ui)\//;

/** A built checkout of Nestor. Paths are relative to its root, and name the TypeScript sources. */
export class Checkout {
  readonly sources = new Map<string, string>();
  readonly require: NodeJS.Require;

  constructor(readonly root: string) {
    this.require = createRequire(join(root, 'package.json'));
    for (const folder of ['apps', 'libs']) {
      for (const name of readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })) {
        const path = `${folder}/${name}`;
        if (path.endsWith('.ts') && !NOT_PRODUCT.test(path))
          this.sources.set(path, readFileSync(join(root, path), 'utf8'));
      }
    }
  }

  findFiles(content: RegExp): string[] {
    return [...this.sources].filter(([, text]) => content.test(text)).map(([path]) => path);
  }

  /** Loads the compiled file, without the bundle. */
  load<Exports = Record<string, unknown>>(path: string): Exports {
    return this.require(this.compiledPath(path)) as Exports;
  }

  /**
   * Loads a top-level declaration from whichever file below `folder` has it, so files may move between versions.
   * For a declaration that is not exported, it evaluates the file once more.
   */
  loadDeclaration<Value>(folder: string, name: string): Value {
    const declaration = new RegExp(`^(export )?(const|class|function|async function) ${name}\\b`, 'm');
    const [path, ...others] = this.findFiles(declaration).filter((found) => found.startsWith(folder));
    if (path === undefined || others.length > 0)
      throw new Error(`${folder} must declare ${name} exactly once. If it has moved, correct the extractor.`);
    const exported = this.load(path)[name];
    if (exported !== undefined) return exported as Value;
    const file = this.compiledPath(path);
    const code = `${readFileSync(file, 'utf8')}\nreturn ${name};`;
    const evaluate = compileFunction(code, ['exports', 'require', '__dirname']) as (...values: unknown[]) => Value;
    return evaluate({}, createRequire(file), dirname(file));
  }

  private compiledPath(path: string): string {
    return join(this.root, 'dist', path.replace(/\.ts$/, '.js'));
  }
}
