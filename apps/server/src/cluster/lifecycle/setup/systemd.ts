import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nestorProgram, type ServerDirectory, unitFile, unitRoot } from '#cluster';
import { readOptionalSync, runProgram, tryProgram, writeFileAtomically } from '#host';
import { errorMessage, UserError } from '#machinery';
import { RESTART_CODE, restartVariable } from '../../../machine/restart';
import { removeUnitExemptions } from '../../../machine/unit-exemptions';
import { identityDirectory } from '../../worker/node-process';
import { prepareUnitForSelinux } from './selinux';

export const unitName = 'nestor-server';
const workerUnitName = 'nestor-worker';
const workerUnitFile = `/etc/systemd/system/${workerUnitName}.service`;

type Role = 'server' | 'worker';

/** What the service inherits from the shell that installs it. Proxies may have passwords, so these are not in the unit. */
const inherited = /^(PATH|DOCKER_HOST|NESTOR_TIMEOUT_FACTOR|NODE_EXTRA_CA_CERTS|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$/;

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
  checkPaths(root);
}

/** @throws UserError if a worker's unit cannot be installed for this directory */
export function checkWorkerSystemd(root: string): void {
  if (!existsSync('/run/systemd/system')) throw new UserError('this machine does not run systemd; omit --systemd');
  if (process.getuid?.() !== 0) throw new UserError('--systemd needs root; run the command with sudo');
  if (existsSync(unitFile)) throw new UserError('this machine is a server, so it is a node already');
  if (existsSync(workerUnitFile) && !hasWorkerUnit(root))
    throw new UserError(`${workerUnitFile} exists, and is not for ${root}; a machine has one worker`);
  checkPaths(root);
}

export function hasWorkerUnit(root: string): boolean {
  return readOptionalSync(workerUnitFile)?.includes(`\nEnvironment="NESTOR_HOME=${root}"\n`) ?? false;
}

function checkPaths(root: string): void {
  const unusable = [root, process.execPath, nestorProgram].find((path) => /["\\%$\n]/.test(path));
  if (unusable !== undefined) throw new UserError(`systemd cannot use the path ${unusable}: it has one of " \\ % $`);
}

function unitText(role: Role, root: string, environmentFile: string, selinux: string): string {
  const command = role === 'server' ? 'server' : 'node';
  // A server's supervisor is mostly idle, and each further malloc arena would hold freed memory back.
  const malloc = role === 'server' ? 'Environment=MALLOC_ARENA_MAX=1\n' : '';
  return `# Written by nestor ${command}. Put changes into a drop-in: systemctl edit nestor-${role}
[Unit]
Description=Nestor ${role}
Wants=network-online.target
After=network-online.target time-sync.target docker.service
RequiresMountsFor="${root}"
StartLimitIntervalSec=0

[Service]
Type=exec
Environment="NESTOR_HOME=${root}"
Environment=${restartVariable}=true
${malloc}EnvironmentFile=-${environmentFile}
ExecStart="${process.execPath}" "${nestorProgram}" ${command} run
${selinux}Restart=always
RestartSec=2
SuccessExitStatus=${RESTART_CODE}
# Nestor stops its processes in order. Pods keep running.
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
export function installUnit({ root, server }: ServerDirectory): Promise<void> {
  return install('server', root, join(server, 'environment'));
}

/** As `installUnit`, but restarts a worker that runs, so that it takes its new flags. */
export async function installWorkerUnit(root: string): Promise<void> {
  if (hasWorkerUnit(root)) await systemctl('stop', workerUnitName);
  await install('worker', root, join(identityDirectory(root), 'environment'));
}

async function install(role: Role, root: string, environmentFile: string): Promise<void> {
  const variables = Object.entries(process.env).filter(([name]) => inherited.test(name));
  const lines = variables.map(([name, value = '']) => `${name}="${value.replace(/["\\$`]/g, '\\$&')}"\n`);
  await writeFileAtomically(environmentFile, lines.join(''));
  const text = unitText(role, root, environmentFile, await prepareUnitForSelinux(environmentFile));
  await writeFile(role === 'server' ? unitFile : workerUnitFile, text, { mode: 0o644, flush: true });
  await systemctl('daemon-reload');
  await systemctl('enable', '--now', `nestor-${role}`);
}

/** Stops the service and removes its unit, if that belongs to this directory. */
export async function removeUnit({ root }: ServerDirectory): Promise<void> {
  if (unitRoot() === root) await remove(unitName, unitFile);
}

export async function removeWorkerUnit(root: string): Promise<void> {
  if (hasWorkerUnit(root)) await remove(workerUnitName, workerUnitFile);
}

async function remove(name: string, file: string): Promise<void> {
  await systemctl('disable', '--now', name);
  await removeUnitExemptions();
  await rm(file);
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

export async function systemctl(...args: string[]): Promise<void> {
  await runProgram('systemctl', args).catch((error: unknown) => {
    throw new UserError(errorMessage(error), { cause: error });
  });
}
