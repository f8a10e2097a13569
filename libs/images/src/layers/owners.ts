import { readFileSync } from 'node:fs';
import { hasId, type IdRange, parseIdMap } from '#process/host';

const users = idsOf('uid_map');
const groups = idsOf('gid_map');

/** Whether this process can set an owner. Only root can, and in a user namespace only to IDs that are mapped. */
export function canChown({ uid, gid }: { readonly uid: number; readonly gid: number }): boolean {
  return process.getuid?.() === 0 && hasId(users, uid) && hasId(groups, gid);
}

function idsOf(map: 'uid_map' | 'gid_map'): readonly IdRange[] {
  try {
    return parseIdMap(readFileSync(`/proc/self/${map}`, 'utf8'));
  } catch (error) {
    // Not Linux, so there are no user namespaces.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [{ inside: 0, outside: 0, count: 2 ** 32 }];
    throw error;
  }
}
