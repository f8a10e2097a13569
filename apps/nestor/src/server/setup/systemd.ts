import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nestorProgram, type ServerDirectory, unitFile, unitRoot } from '#cluster';
import { errorMessage } from '#machinery';
import { writeFileAtomically } from '#pki';
import { runProgram, tryProgram } from '#process/host';
import { UserError } from '#terminal';
import { RESTART_CODE, restartVariable } from '../../../../server';

export const unitName = 'nestor-server';

/** What the service inherits from the shell that installs it. Proxies may have passwords, so these are not in the unit. */
const inherited = /^(PATH|DOCKER_HOST|NODE_EXTRA_CA_CERTS|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$/;

/** @throws UserError if the unit cannot be installed for this directory */
export function checkSystemd({ root }: ServerDirectory): void {
  // As sd_booted(3).
  if (!existsSync('/run/systemd/system'))
    throw new UserError('this machine does not run systemd; add --foreground to run the server in this process');
  const other = unitRoot();
  if (existsSync(unitFile) && other !== root)
    throw new UserError(
      `${unitFile} exists, for the server in ${other ?? 'another directory'}; a machine has one server`,
    );
  const unusable = [root, process.execPath, nestorProgram].find((path) => /["\\%$\n]/.test(path));
  if (unusable !== undefined) throw new UserError(`systemd cannot use the path ${unusable}: it has one of " \\ % $`);
}

export function unitText(directory: ServerDirectory): string {
  return `# Written by nestor server. Put changes into a drop-in: systemctl edit ${unitName}
[Unit]
Description=Nestor server
Wants=network-online.target
After=network-online.target time-sync.target docker.service
RequiresMountsFor="${directory.root}"
StartLimitIntervalSec=0

[Service]
Type=exec
Environment="NESTOR_HOME=${directory.root}"
Environment=${restartVariable}=true
EnvironmentFile=-${environmentFile(directory)}
ExecStart="${process.execPath}" "${nestorProgram}" server run
Restart=always
RestartSec=2
SuccessExitStatus=${RESTART_CODE}
# The supervisor stops its processes in order. Pods keep running.
KillMode=process
OOMPolicy=continue
Delegate=yes
TimeoutStopSec=150
LimitNOFILE=1048576
TasksMax=infinity

[Install]
WantedBy=multi-user.target
`;
}

/** Writes the unit, enables it, and starts it unless it runs. */
export async function installUnit(directory: ServerDirectory): Promise<void> {
  const variables = Object.entries(process.env).filter(([name]) => inherited.test(name));
  const lines = variables.map(([name, value = '']) => `${name}="${value.replace(/["\\$`]/g, '\\$&')}"\n`);
  await writeFileAtomically(environmentFile(directory), lines.join(''));
  await writeFile(unitFile, unitText(directory), { mode: 0o644, flush: true });
  await systemctl('daemon-reload');
  await systemctl('enable', '--now', unitName);
}

/** Stops the service and removes its unit, if that belongs to this directory. */
export async function removeUnit({ root }: ServerDirectory): Promise<void> {
  if (unitRoot() !== root) return;
  await systemctl('disable', '--now', unitName);
  await rm(unitFile);
  await systemctl('daemon-reload');
}

/** The last lines that the supervisor has written. Empty without a journal. */
export async function journalTail(): Promise<string> {
  const args = ['--unit', unitName, '--lines', '8', '--output', 'cat', '--no-pager'];
  return tryProgram('journalctl', args).then(
    ({ stdout }) => stdout.trimEnd(),
    () => '',
  );
}

function environmentFile({ server }: ServerDirectory): string {
  return join(server, 'environment');
}

async function systemctl(...args: string[]): Promise<void> {
  await runProgram('systemctl', args).catch((error: unknown) => {
    throw new UserError(errorMessage(error), { cause: error });
  });
}
