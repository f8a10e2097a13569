import { readFile } from 'node:fs/promises';
import { type IdMaps, ignoreCodes, parseIdMap } from '#host';

/** The user namespace of an unprivileged user in which this process is root. */
export interface UserNamespace extends IdMaps {
  /** Whether setgroups(2) is allowed. */
  readonly maySetGroups: boolean;
}

/** The number of IDs that are mapped in the initial user namespace: all. */
const allIds = 2 ** 32 - 1;

/** The user namespace of this process; undefined in the initial one. */
export async function ownUserNamespace(): Promise<UserNamespace | undefined> {
  const read = (name: string): Promise<string> => readFile(`/proc/self/${name}`, 'utf8');
  const users = parseIdMap(await read('uid_map'));
  if (users[0]?.inside === 0 && users[0].outside === 0 && users[0].count === allIds) return undefined;
  const [groups, setgroups] = await Promise.all([read('gid_map'), read('setgroups')]);
  return { users, groups: parseIdMap(groups), maySetGroups: setgroups.trim() === 'allow' };
}

/** Kernel settings that may forbid unprivileged users to create user namespaces, with remedies. */
const obstacles: readonly {
  readonly setting: string;
  readonly isObstacle: (value: number) => boolean;
  readonly remedy: string;
}[] = [
  {
    setting: 'user.max_user_namespaces',
    isObstacle: (value) => value === 0,
    remedy: 'sysctl user.max_user_namespaces=15000',
  },
  {
    setting: 'kernel.unprivileged_userns_clone',
    isObstacle: (value) => value === 0,
    remedy: 'sysctl kernel.unprivileged_userns_clone=1',
  },
  {
    setting: 'kernel.apparmor_restrict_unprivileged_userns',
    isObstacle: (value) => value !== 0,
    remedy: 'sysctl kernel.apparmor_restrict_unprivileged_userns=0',
  },
];

type ReadSetting = (setting: string) => Promise<string | undefined>;

/** The settings that forbid unprivileged users to create user namespaces here, each with a remedy. Empty if no cause is known. */
export async function userNamespaceObstacles(read: ReadSetting = readSysctl): Promise<string[]> {
  const found = await Promise.all(
    obstacles.map(async ({ setting, isObstacle, remedy }) => {
      const value = await read(setting);
      if (value === undefined || !isObstacle(Number(value))) return [];
      return [
        `${setting} is ${value.trim()}; run as root: ${remedy} (to keep it after a reboot, add it to a file in /etc/sysctl.d)`,
      ];
    }),
  );
  return found.flat();
}

async function readSysctl(setting: string): Promise<string | undefined> {
  // ENOENT: the kernel does not have the setting. EACCES: only root may read it, so its value is unknown.
  return readFile(`/proc/sys/${setting.replaceAll('.', '/')}`, 'utf8').catch(ignoreCodes('ENOENT', 'EACCES'));
}
