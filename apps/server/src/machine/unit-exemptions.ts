import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { readOptionalSync } from '#host';
import { errorMessage } from '#machinery';

const needrestartFile = '/etc/needrestart/conf.d/nestor.conf';
const tmpfilesFile = '/run/tmpfiles.d/nestor.conf';

const NEEDRESTART_RULES = `# Written by Nestor at each start. Put changes into a file whose name sorts later.
# The supervisors of containers run from memory, which looks like a deleted program.
push @{$nrconf{blacklist}}, qr(^/memfd:launcher);
# Report outdated libraries, but leave the restart to nestor upgrade, which takes one machine at a time.
$nrconf{override_rc}{qr(^nestor-(server|worker))} = 0;
`;

/**
 * Keeps `apt` from restarting the unit, and systemd from deleting the files of nginx for their age. Each start of a unit calls it, which covers
 * older units and a needrestart that was installed later. It only warns of a failure, because a server must start on a full disk.
 */
export async function addUnitExemptions(note: (message: string) => void): Promise<void> {
  try {
    await mkdir(dirname(tmpfilesFile), { recursive: true });
    await writeFile(tmpfilesFile, 'x /tmp/nestor-nginx-*\n', { mode: 0o644 });
    if (existsSync(dirname(needrestartFile)) && readOptionalSync(needrestartFile) !== NEEDRESTART_RULES)
      await writeFile(needrestartFile, NEEDRESTART_RULES, { mode: 0o644, flush: true });
  } catch (error) {
    note(`cannot configure needrestart and systemd-tmpfiles: ${errorMessage(error)}`);
  }
}

export async function removeUnitExemptions(): Promise<void> {
  for (const file of [needrestartFile, tmpfilesFile]) await rm(file, { force: true });
}
