import { formatCauses } from '#diagnosis';
import { isDns1123Label, parseQuantity, QuantityError } from '#machinery';
import { countOf, type OutputOptions, printJson, terminalText, UserError } from '#terminal';
import { checkManifests, type CheckResult, type CheckSettings } from './check-manifests';
import { exitByCauses } from './exit-code';
import { type Location, readManifestSet } from './manifests';

interface CheckOptions extends CheckSettings, OutputOptions {
  readonly filename: readonly string[];
  readonly recursive?: boolean;
}

/** Prints what would go wrong if the manifests were applied. Needs no cluster, and changes none. */
export function check(options: CheckOptions): Promise<void> {
  return exitByCauses(async () => {
    validate(options);
    const set = await readManifestSet(options.filename, options.recursive === true);
    const result = await checkManifests(set, options);
    if (options.output === 'json') printJson(result);
    else printResult(result, set.manifests.length);
    return result.causes.length;
  });
}

function validate({ namespace, nodeCpu, nodeMemory, existing = [] }: CheckOptions): void {
  if (isDns1123Label(namespace).length > 0) throw new UserError(`"${namespace}" is not a valid name for a namespace`);
  const malformed = existing.find((name) => !/^[a-z]+\/[^/]+$/.test(name));
  if (malformed !== undefined) throw new UserError(`--existing needs kind/name, such as secret/db, not "${malformed}"`);
  for (const [flag, value] of [
    ['--node-cpu', nodeCpu],
    ['--node-memory', nodeMemory],
  ] as const) {
    if (!isPositive(value)) throw new UserError(`${flag} needs a positive quantity, such as 4 or 16Gi, not "${value}"`);
  }
}

function isPositive(quantity: string): boolean {
  try {
    return parseQuantity(quantity).nanos > 0n;
  } catch (error) {
    if (error instanceof QuantityError) return false;
    throw error;
  }
}

const at = ({ file, line }: Location): string => `${terminalText(file)}:${line}:`;

function printResult({ causes, assumptions, unchecked }: CheckResult, objects: number): void {
  // The simulated pods have names that the real ones will not have.
  for (const cause of causes)
    console.log(
      `${at(cause)} ${formatCauses([{ ...cause, affected: cause.affected.filter(({ kind }) => kind !== 'Pod') }])}\n`,
    );
  for (const cause of assumptions)
    console.log(`${at(cause)} note: depends on your cluster. In the simulation: ${terminalText(cause.summary)}`);
  const firstOfEachKind = unchecked.filter((object) => object === unchecked.find(({ kind }) => kind === object.kind));
  for (const object of firstOfEachKind)
    console.log(
      `${at(object)} note: ${terminalText(object.kind)} is not validated, because its CRD is not among the manifests.`,
    );
  console.log(
    `${causes.length === 0 ? 'No problems' : countOf(causes.length, 'cause')} found in ${countOf(objects, 'object')}.`,
  );
}
