import { createReadStream } from 'node:fs';
import { formatBytes, systemClock, UserError } from '#machinery';
import { ProgressLine } from '#terminal';
import { explainInterruption } from './explain-interruption';
import { type RootShell } from './root-shell';
import { type SshMachine } from './ssh-machine';

/** Beside the data directory, because a backup can be larger than /tmp and /run. It has a folder for each file. */
const uploadsRoot = '/var/lib/nestor-uploads';
/** An interrupted upload can be continued for this long. The next upload deletes older ones. */
const KEEP_MINUTES = 24 * 60;

export interface LocalFile {
  readonly path: string;
  /** Hexadecimal. */
  readonly sha256: string;
  readonly bytes: number;
}

/** Where `uploadFile` puts a file. The path has only characters that are safe in a script. */
export function uploadPath({ sha256 }: LocalFile, name: string): string {
  return `${uploadsRoot}/${sha256}/${name.replace(/[^\w.-]/g, '_')}`;
}

/**
 * Copies a file to `uploadPath`, and checks its digest there. It continues what an earlier connection or command has sent.
 * @param title says in the progress line what is copied
 */
export function uploadFile(machine: SshMachine, file: LocalFile, name: string, title: string): Promise<string> {
  const progress = new ProgressLine(systemClock, process.stderr);
  const explain = (): void => {
    progress.end();
    machine.dialog.note(
      `Interrupted while copying ${title} to ${machine.name}. Nothing was started or stopped there, and the copied part stays in ${uploadsRoot}.\nTo continue, run the same command again.`,
    );
  };
  return explainInterruption(explain, () => copyAndVerify(machine, file, uploadPath(file, name), title, progress));
}

async function copyAndVerify(
  machine: SshMachine,
  file: LocalFile,
  path: string,
  title: string,
  progress: ProgressLine,
): Promise<string> {
  // What an earlier upload has left may be damaged, for example by a power cut.
  for (let attempt = 1; attempt <= 2; attempt++) {
    let reached = 0;
    await machine.withShell(async (shell, noteProgress) => {
      const offset = await prepareUpload(shell, machine.name, file, path);
      if (offset > reached) noteProgress();
      reached = offset;
      if (offset >= file.bytes) return;
      const size = formatBytes(file.bytes);
      const rest = offset === 0 ? size : `continuing at ${formatBytes(offset)} of ${size}`;
      machine.dialog.note(`Copying ${title} to ${machine.name} (${rest})`);
      await sendRest(shell, file, path, offset, progress);
    });
    if ((await machine.run(`sha256sum ${path}`)).startsWith(file.sha256)) return path;
    await removeUpload(machine, file);
  }
  throw new UserError(
    `the copy of ${file.path} on ${machine.name} has another checksum; has the file changed meanwhile?`,
  );
}

export async function removeUpload(machine: SshMachine, { sha256 }: LocalFile): Promise<void> {
  await machine.run(`rm -rf ${uploadsRoot}/${sha256}
    [ ! -d ${uploadsRoot} ] || rmdir --ignore-fail-on-non-empty ${uploadsRoot}`);
}

/** @returns how many bytes the machine has already */
async function prepareUpload(shell: RootShell, machine: string, file: LocalFile, path: string): Promise<number> {
  const output = await shell.run(`umask 077; mkdir -p ${uploadsRoot}/${file.sha256}; touch ${path}
    find ${uploadsRoot} -mindepth 1 -type f -mmin +${KEEP_MINUTES} -delete
    find ${uploadsRoot} -mindepth 1 -type d -empty -delete
    echo $(stat -c %s ${path}) $(stat -fc '%a %S' ${path})`);
  const [offset = 0, freeBlocks = 0, blockBytes = 0] = output.split(' ').map(Number);
  const [needed, free] = [file.bytes - offset, freeBlocks * blockBytes];
  if (needed > free)
    throw new UserError(
      `${uploadsRoot} on ${machine} has ${formatBytes(free)} free, and the copy needs ${formatBytes(needed)}`,
    );
  return offset;
}

async function sendRest(
  shell: RootShell,
  file: LocalFile,
  path: string,
  offset: number,
  progress: ProgressLine,
): Promise<void> {
  // If `head` fails, the shell must end: it would read the rest of the file as commands.
  shell.start(`echo ready; head -c ${file.bytes - offset} >>${path} || exit`);
  const output = shell.output();
  await output.next();
  let sent = offset;
  try {
    for await (const chunk of createReadStream(file.path, {
      start: offset,
      end: file.bytes - 1,
    }) as AsyncIterable<Buffer>) {
      await shell.write(chunk);
      sent += chunk.length;
      progress.show(() => `  ${formatBytes(sent)} of ${formatBytes(file.bytes)}`);
    }
    if (sent < file.bytes) throw new UserError(`${file.path} has become shorter while it was copied`);
    while (!(await output.next()).done);
  } finally {
    progress.end();
  }
}
