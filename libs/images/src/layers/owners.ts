import { hasId, type IdRange, parseIdMap, readOptionalSync } from '#host';

const users = idsOf('uid_map');
const groups = idsOf('gid_map');

/** Whether this process can set an owner. Only root can, and in a user namespace only to IDs that are mapped. */
export function canChown({ uid, gid }: { readonly uid: number; readonly gid: number }): boolean {
  return process.getuid?.() === 0 && hasId(users, uid) && hasId(groups, gid);
}

function idsOf(map: 'uid_map' | 'gid_map'): readonly IdRange[] {
  const text = readOptionalSync(`/proc/self/${map}`);
  // Only Linux has the file, and user namespaces.
  return text === undefined ? [{ inside: 0, outside: 0, count: 2 ** 32 }] : parseIdMap(text);
}
