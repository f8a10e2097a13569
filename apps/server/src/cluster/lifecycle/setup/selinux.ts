import { writeFile } from 'node:fs/promises';
import { exists, ignoreCodes, runProgram } from '#host';

/** The kernel rejects a label that is written to this file unless the policy has it. */
const contextFile = '/sys/fs/selinux/context';

/** Labels a unit's environment file, and resolves with the lines that its section `[Service]` needs. Empty without SELinux. */
export async function prepareUnitForSelinux(environmentFile: string): Promise<string> {
  if (!(await exists(contextFile))) return '';
  // Fedora's policy lets systemd read configuration files, but has no such rule for /var/lib.
  await runProgram('chcon', ['--type=etc_t', environmentFile]);
  const probe = writeFile(contextFile, 'system_u:system_r:unconfined_service_t:s0', { flag: 'r+' });
  if (await probe.then(() => true, ignoreCodes('EINVAL'))) return '';
  // Debian's policy has no domain for unconfined services. From its `initrc_t`, crun, mount, ip and nft would enter confined domains.
  return 'SELinuxContext=-unconfined_u:unconfined_r:unconfined_t:s0\n';
}
