import { readKnownServers, serverDirectory } from '#cluster';
import { type Dialog } from '#terminal';
import { ServerMembers } from '../../membership/members';
import { dryRunNote, formatList, quorumNote } from '../dialog';
import { describeItem, unlessRefused } from '../../../machine/outcome';
import { collectRemove } from './collect';
import { planRemove } from './plan';

/** Takes a server that is lost out of the cluster. `target` is its name or address. */
export async function removeFromCluster(
  { say }: Dialog,
  target: string,
  options: { readonly dataDir: string; readonly dryRun: boolean },
): Promise<void> {
  const directory = serverDirectory(options.dataDir);
  const facts = await collectRemove(directory, target);
  const { member, remaining, strands, toPromote, unknown } = unlessRefused(planRemove(facts));
  say(
    `This removes ${target} from the store, and deletes its Node and pods. Its disk is not touched.` +
      formatList('What only that disk has', strands.map(describeItem)) +
      formatList('What is not known', unknown),
  );
  if (options.dryRun) return say(dryRunNote);
  const members = new ServerMembers(directory, () => readKnownServers(directory, facts.self));
  await members.remove(member);
  if (member.name !== '') await members.deleteNode(member.name);
  say(`Removed ${target}. ${quorumNote(remaining)}`);
  const claims = strands.flatMap(({ kind, claim }) => (kind === 'local-volume' ? (claim ?? []) : []));
  if (claims.length > 0) {
    const step = `Their pods wait until you delete the claims, or run nestor server backup restore <backup> --node ${member.name} --to-node <machine> --overwrite`;
    say(`It had the local volumes of ${claims.join(', ')}. ${step}.`);
  }
  for (const claim of toPromote)
    say(`It was the primary of ${claim}. To continue from a standby, run nestor volume promote ${claim}.`);
  say("Its disk has the cluster's keys. If others can read it, run nestor pki rotate-ca.");
}
