import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { errorMessage, UserError } from '#machinery';

/** The method that `@Operator` gives its class. So the project's own version of the framework writes the manifests. */
const MANIFESTS = Symbol.for('nestor.operator.manifests');

interface OperatorClass {
  [MANIFESTS](options: object): object[];
}

/**
 * Loads the operator of the project in the working directory, and returns the objects that install it.
 * @param module the compiled file that exports the operator; default: `main` of package.json
 * @throws UserError
 */
export function loadManifests(module: string | undefined, options: object): object[] {
  const operator = findOperator(module);
  return asUserError(() => operator[MANIFESTS](options));
}

function findOperator(module: string | undefined): OperatorClass {
  const load = createRequire(resolve('package.json'));
  const file = locate(load, module);
  if (/[.][cm]?ts$/.test(file)) throw new UserError(`${module} is TypeScript: build it, and name the compiled file`);
  const exported = asUserError(() => load(file) as object);
  const operators = new Set([exported, ...(Object.values(exported) as unknown[])].filter(isOperator));
  const [operator] = operators;
  if (operator !== undefined && operators.size === 1) return operator;
  throw new UserError(`${file} must export one class with @Operator, and it exports ${operators.size}`);
}

function locate(load: NodeJS.Require, module: string | undefined): string {
  try {
    return load.resolve(resolve(module ?? '.'));
  } catch (error) {
    const wanted = module ?? `the main of package.json in ${process.cwd()}`;
    const remedy = "run `npm run build` in the operator's project, or name the compiled file";
    throw new UserError(`cannot find ${wanted}: ${remedy}`, { cause: error });
  }
}

function isOperator(value: unknown): value is OperatorClass {
  return typeof value === 'function' && Object.hasOwn(value, MANIFESTS);
}

/** Whatever the project's code throws is for its author to fix. */
function asUserError<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw new UserError(errorMessage(error), { cause: error });
  }
}
