import { countOf, parseKey } from '#machinery';
import { type Plan } from '#plans';
import { alignColumns } from '#terminal';
import { type ClaimStep } from './claims';
import { CLAIMS } from './object-rules';
import { describeObject } from './plan';
import { describeStopped } from './stop-workloads';

/**
 * @param savedAt the time of the backup
 * @param omitted the claims on the machine of `--node` that the backup has no data of
 */
export function describeRestore(
  steps: readonly ClaimStep[],
  savedAt: string,
  { overwrite, stopped, toNode }: { overwrite: boolean; stopped?: boolean; toNode?: string },
  omitted: readonly string[] = [],
): Plan {
  const lines = [alignColumns(steps.map((step) => [step.action, describeObject(step), step.note ?? '']))];
  if (toNode !== undefined && !steps.some(({ transfer }) => transfer))
    lines.unshift('--to-node has no effect, because no data of a volume is restored.');
  if (!overwrite && steps.some(({ action, problem }) => action === 'keep' && problem === undefined))
    lines.push('Objects that exist are kept. --overwrite replaces them.');
  for (const claim of omitted) {
    const { namespace, name } = parseKey(claim);
    lines.push(
      `The backup has no data of the claim ${claim} from this machine, so the claim stays as it is. If the machine is lost and no other backup has the claim, give it up with: kubectl delete pvc -n ${namespace} ${name}`,
    );
  }
  if (stopped) lines.push(...describeStopped(steps));
  const changed = steps.filter(({ action }) => action === 'replace' || action === 'fill');
  const objects = changed.filter(({ saved }) => saved.resource !== CLAIMS);
  const deletes = steps.flatMap((step) => step.deletes ?? []);
  if (objects.length > 0)
    deletes.push({
      what: `the present contents of ${countOf(objects.length, 'object')} marked "replace"`,
      wayBack: 'only from a later backup, which nestor server backup takes now',
    });
  return {
    kind: 'restore-part',
    lines,
    deletes,
    reliesOn: { savedAt, uids: changed.map(({ existing }) => existing?.metadata?.uid) },
    question: deletes.length > 0 ? 'Restore, and replace this data?' : undefined,
  };
}
