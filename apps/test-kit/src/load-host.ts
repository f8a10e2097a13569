import { extname, join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { type HostModule } from './contract';

/**
 * Loads the cluster with Node's own `require` in the main context of the process, where all test files share one copy (ADR 13).
 * jest gives each test file its own context and module loader. There, a thousand modules would be loaded for each file, ES
 * modules could not be loaded, and jest's fake timers would stop the cluster.
 */
export function loadHost(): HostModule {
  // The command line calls this inside the bundle, whose modules have no files. In Nestor's own repository the source is TypeScript,
  // which only the test runner can load.
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  if (typeof __filename === 'undefined' || extname(__filename) === '.ts') return require('./host') as HostModule;
  const load = runInThisContext(`(file) => process.getBuiltinModule('node:module').createRequire(file)(file)`) as (
    file: string,
  ) => HostModule;
  return load(join(__dirname, 'host.js'));
}
