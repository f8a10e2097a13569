import { findStore, operate, type StoreConnectionOptions } from '#cluster';
import { pollUntil, systemClock, UserError } from '#machinery';
import { StoreError, type StoreMember, type StoreOperator } from '#store';
import { alignColumns, type OutputOptions, printJson } from '#terminal';

/** If the removed member was the Raft leader, the others respond only after an election. This limit leaves time for that. */
const CONFIRM_REMOVAL = { timeoutMs: 15_000, intervalMs: 200 };

/** Formats a member ID in hexadecimal, like etcdctl. */
export function idOf(member: { readonly id: bigint }): string {
  return member.id.toString(16);
}

export async function listMembers(options: StoreConnectionOptions & OutputOptions): Promise<void> {
  const members = await operate(await findStore(options), (operator) => operator.memberList());
  if (options.output === 'json') return printJson(members);
  const rows = members.map((member) => [
    idOf(member),
    member.name === '' ? 'unstarted' : 'started',
    member.name || '<none>',
    member.peerUrls.join(',') || '<none>',
    member.clientUrls.join(',') || '<none>',
    String(member.isLearner),
  ]);
  console.log(alignColumns([['ID', 'STATUS', 'NAME', 'PEER URLS', 'CLIENT URLS', 'LEARNER'], ...rows]));
}

export async function addMember(
  name: string,
  options: StoreConnectionOptions & { readonly peerUrls: readonly string[]; readonly learner: boolean },
): Promise<void> {
  const { peerUrls, learner } = options;
  await operate(await findStore(options), async (operator) => {
    const added = await operator.memberAdd(peerUrls, learner);
    const members = await operator.memberList();
    const entries = members.flatMap((member) =>
      member.peerUrls.map((url) => `${member.id === added.id ? name : member.name || idOf(member)}=${url}`),
    );
    console.log(
      `Member ${idOf(added)} added${learner ? ' as a learner' : ''}. Start it, on an empty directory, with:\n`,
    );
    console.log(`STORE_NAME=${name}`);
    console.log(`STORE_INITIAL_CLUSTER=${entries.join(',')}`);
    console.log('STORE_INITIAL_CLUSTER_STATE=existing');
    if (learner) console.log(`\nWhen it has caught up: nestor store member promote ${idOf(added)}`);
  });
}

export async function removeMember(which: string, options: StoreConnectionOptions): Promise<void> {
  await change(which, options, async (operator, member) => {
    await removeAndConfirm(operator, member.id);
    console.log(`Member ${idOf(member)} removed. Its process exits, and its directory can be deleted.`);
  });
}

/** Removes a store member. A Raft leader that removes itself may exit before it responds. So if the connection breaks, this lists the members to see whether the removal succeeded. */
export async function removeAndConfirm(operator: StoreOperator, id: bigint): Promise<void> {
  try {
    await operator.memberRemove(id);
  } catch (error) {
    if (!(error instanceof StoreError && error.code === 'unavailable')) throw error;
    // Listing fails while there is no leader. If that lasts, the error of the removal is reported.
    const members = await pollUntil(systemClock, CONFIRM_REMOVAL, () => operator.memberList().catch(() => undefined));
    if (members === undefined || members.some((member) => member.id === id)) throw error;
  }
}

export async function promoteMember(which: string, options: StoreConnectionOptions): Promise<void> {
  await change(which, options, async (operator, member) => {
    await operator.memberPromote(member.id);
    console.log(`Member ${idOf(member)} promoted to a voting member.`);
  });
}

export async function updateMember(
  which: string,
  options: StoreConnectionOptions & { readonly peerUrls: readonly string[] },
): Promise<void> {
  await change(which, options, async (operator, member) => {
    await operator.memberUpdate(member.id, options.peerUrls);
    console.log(`Member ${idOf(member)} now has the peer URLs ${options.peerUrls.join(', ')}.`);
  });
}

/** @param which a member's id or name */
async function change(
  which: string,
  options: StoreConnectionOptions,
  use: (operator: StoreOperator, member: StoreMember) => Promise<void>,
): Promise<void> {
  const address = await findStore(options);
  const members = await operate(address, (operator) => operator.memberList());
  const found =
    members.find((member) => idOf(member) === which) ?? onlyOne(members.filter(({ name }) => name === which));
  if (found === undefined) {
    const known = members.map((member) => `${idOf(member)} ${member.name}`.trim()).join(', ');
    throw new UserError(`there is no member ${which}; there are ${known}`);
  }
  await operate(address, (operator) => use(operator, found), found.id);
}

function onlyOne<T>(list: readonly T[]): T | undefined {
  return list.length === 1 ? list[0] : undefined;
}
