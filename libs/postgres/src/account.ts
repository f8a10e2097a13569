import { readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { type User } from '#host';
import { PostgresError } from './postgres-error';

/** Who runs the server. PostgreSQL refuses to run as root. */
export interface Account {
  /** Absent: the user of this process. */
  readonly ids?: { readonly uid: number; readonly gid: number };
  /** Put before the command of each program. */
  readonly wrapper: readonly string[];
  /** Name of this process's user, as the server sees it. */
  readonly client: string;
}

/** The kernel shows users that are not mapped into a user namespace as this one. */
const unmappedUid = 65_534;

/**
 * Chooses the account for the server. As root that is the owner of existing data, or `postgres`, or `nobody`.
 * @param data directory of the server's data, which may be missing
 */
export async function chooseAccount(data: string): Promise<Account> {
  const users = readUsers();
  const uid = process.getuid?.() ?? unmappedUid;
  // In a user namespace without mappings every user is `nobody`, who is not root and has an entry in /etc/passwd.
  const asNobody = (): Account => ({ wrapper: ['unshare', '--user', '--'], client: nameOf(unmappedUid, users) });
  if (uid !== 0)
    return users.some((user) => user.uid === uid) ? { wrapper: [], client: nameOf(uid, users) } : asNobody();
  const owner = await stat(data).catch(() => undefined);
  const other =
    owner !== undefined && owner.uid !== 0
      ? { uid: owner.uid, gid: owner.gid }
      : (users.find(({ name }) => name === 'postgres') ?? users.find(({ name }) => name === 'nobody'));
  if (other !== undefined && isMapped(other.uid)) {
    return { ids: { uid: other.uid, gid: other.gid }, wrapper: [], client: nameOf(0, users) };
  }
  // In a user namespace with a single user, who is root there.
  return asNobody();
}

function nameOf(uid: number, users: readonly User[]): string {
  const user = users.find((candidate) => candidate.uid === uid);
  if (user === undefined) throw new PostgresError(`PostgreSQL needs an entry for the user ${uid} in /etc/passwd`);
  return user.name;
}

function readUsers(): readonly User[] {
  const lines = readFileSync('/etc/passwd', 'utf8').split('\n');
  return lines.flatMap((line) => {
    const [name, , uid, gid] = line.split(':');
    return name === undefined || gid === undefined ? [] : [{ name, uid: Number(uid), gid: Number(gid) }];
  });
}

/** Whether the user exists in this process's user namespace, see user_namespaces(7). */
function isMapped(uid: number): boolean {
  return readFileSync('/proc/self/uid_map', 'utf8')
    .trim()
    .split('\n')
    .some((line) => {
      const [first = 0, , count = 0] = line.trim().split(/\s+/).map(Number);
      return uid >= first && uid < first + count;
    });
}
