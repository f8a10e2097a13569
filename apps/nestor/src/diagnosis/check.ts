import {
  checkManifests,
  type CheckSettings,
  readManifestSet,
  type ReadOptions,
  readSuppressions,
  suppress,
} from '#diagnosis/check';
import { isDns1123Label, parseQuantity, QuantityError, terminalText, UserError } from '#machinery';
import { printJson } from '#terminal';
import { startSimulatedCluster } from '../../../test-kit/commands';
import { githubLines, textLines, toSarif } from './check-formats';
import { exitByCauses } from './exit-code';

interface CheckOptions extends CheckSettings, ReadOptions {
  readonly filename: readonly string[];
  readonly suppress?: readonly string[];
  readonly failOn: 'warning' | 'critical';
  readonly output?: 'json' | 'sarif' | 'github';
}

/** Prints what would go wrong if the manifests were applied. Needs no cluster, and changes none. */
export function check(options: CheckOptions): Promise<void> {
  return exitByCauses(async () => {
    const { output, failOn } = options;
    validate(options);
    const set = await readManifestSet(options.filename, options);
    const suppressions = readSuppressions(options.suppress ?? [], set.manifests, options.namespace);
    const { report, unused } = suppress(await checkManifests(set, options, startSimulatedCluster), suppressions);
    for (const { id, source, object = 'all objects' } of unused)
      console.error(terminalText(`${source}: note: the suppression of ${id} for ${object} matches no finding.`));
    if (output === 'json' || output === 'sarif') printJson(output === 'json' ? report : toSarif(report));
    else
      for (const line of output === 'github' ? githubLines(report) : textLines(report, set.manifests.length))
        console.log(line);
    return report.causes.filter(({ severity }) => failOn === 'warning' || severity === failOn).length;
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
