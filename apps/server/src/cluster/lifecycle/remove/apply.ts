import { readKnownServers, serverDirectory, type ServerDirectory } from '#cluster';
import { type PlanFlags, runPlan } from '#plans';
import { type Dialog } from '#terminal';
import { ServerMembers } from '../../membership/members';
import { quorumNote } from '../quorum-note';
import { collectRemove } from './collect';
import { planRemove, type RemoveFacts, type RemovePlan } from './plan';

/** Takes a server that is lost out of the cluster. `target` is its name or address. */
export function removeFromCluster(
  dialog: Dialog,
  target: string,
  options: PlanFlags & { readonly dataDir: string },
): Promise<void> {
  const directory = serverDirectory(options.dataDir);
  return runPlan(dialog, options, {
    collect: () => collectRemove(directory, target),
    plan: planRemove,
    apply: (plan, facts) => removeMember(dialog, directory, plan, facts),
  });
}

async function removeMember(
  { say }: Dialog,
  directory: ServerDirectory,
  { member, remaining, strands, toPromote }: RemovePlan,
  { self, target }: RemoveFacts,
): Promise<void> {
  const members = new ServerMembers(directory, () => readKnownServers(directory, self));
  await members.remove(member);
  if (member.name !== '') await members.deleteNode(member.name);
  say(`Removed ${target}. ${quorumNote(remaining)}`);
  const claims = strands.flatMap(({ kind, claim }) => (kind === 'local-volume' ? (claim ?? []) : []));
  if (claims.length > 0) {
    const step = `Their pods wait until you delete the claims, or run nestor server backup restore <backup> --node ${member.name} --to-node <machine> --overwrite`;
    say(`It had the local volumes of ${claims.join(', ')}. ${step}.`);
    say(`If a reinstalled machine joins as ${member.name} first, leave out --to-node and --overwrite.`);
  }
  for (const claim of toPromote)
    say(`It was the primary of ${claim}. To continue from a standby, run nestor volume promote ${claim}.`);
  say("Its disk has the cluster's keys. If others can read it, run nestor pki rotate-ca.");
}
