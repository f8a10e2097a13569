import { backupTask } from './backup/backup-task';
import { keysTask } from './keys/keys-task';
import { type ServerTask } from './machine/server-task';
import { membershipTask } from './membership/membership-task';
import { upgradeTask } from './upgrade/upgrade-task';
import { virtualAddressTask } from './virtual-address/virtual-address-task';

/** The tasks of each supervisor, in the order of their start. */
export const tasks: readonly ServerTask[] = [
  // One task in each line.
  membershipTask,
  backupTask,
  upgradeTask,
  virtualAddressTask,
  keysTask,
];
