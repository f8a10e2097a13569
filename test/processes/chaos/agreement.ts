import { errorMessage } from '#machinery';
import { eventually } from '../../tools/eventually';
import { type ChaosMember } from './chaos-cluster';
import { hashOf, stateOf } from './raw';

/** Time for members to apply the rest of the log, and for leases to expire, at the end of a run. */
const CONVERGENCE_MS = 60_000;

/** Checks that all members converge to the same keys, history and leases. */
export async function finalDifferences(members: readonly ChaosMember[]): Promise<string[]> {
  let states: string[] = [];
  try {
    await eventually(async () => {
      states = await Promise.all(members.map(async ({ name, raw }) => `${name}: ${await stateOf(raw)}`));
      if (new Set(states.map((state) => state.slice(state.indexOf(':')))).size > 1) throw new Error('they differ');
    }, CONVERGENCE_MS);
    return [];
  } catch (error) {
    return [`the members have different data (${errorMessage(error)}): ${states.join('; ')}`];
  }
}

/** Compares the hashes of a revision between members that have compacted their history at the same revision. */
export async function differencesAt(revision: number, members: readonly ChaosMember[]): Promise<string[]> {
  const hashes = new Map<number, { readonly hash: number; readonly name: string }>();
  const violations: string[] = [];
  const results = await Promise.allSettled(members.map(({ raw }) => hashOf(raw, revision)));
  for (const [index, each] of results.entries()) {
    // The member is behind, disconnected or stopped.
    if (each.status === 'rejected') continue;
    const { name } = members[index]!;
    const { hash, compactRevision } = each.value;
    const other = hashes.get(compactRevision);
    if (other === undefined) hashes.set(compactRevision, { hash, name });
    else if (other.hash !== hash)
      violations.push(
        `at revision ${revision}, compacted at ${compactRevision}, the hash of ${other.name} is ${other.hash}, and the hash of ${name} ${hash}`,
      );
  }
  return violations;
}
