// Keeps a copy of a folder that containers write to. Linux only, and only as root.
//
// rsync compares sizes and modification times. That misses programs that set the time back, and writes to a memory-mapped page that is dirty
// already. So a copy has a mark: a time after which all pages were flushed. Every file that has changed since has a later ctime, and is
// copied whatever rsync thinks of it. Renaming a folder changes no time of its files. So a copy also has a list of the inode at each path,
// and a path that has another inode now is copied too.
import { rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { terminalText, UserError } from '#machinery';
import { withFolderView } from './folder-view';
import { tryProgram } from './run-program';

/** File systems take their times from a coarse clock. */
const CLOCK_SLACK_MS = 1_000;

const RSYNC = 'rsync --archive --hard-links --acls --xattrs --sparse --numeric-ids --no-devices --quiet'.split(' ');
const RSYNC_SOME_FAILED = 23;
const RSYNC_SOME_VANISHED = 24;
/** Sorts the new list of inodes `$1`, and appends to `$2` the paths of its entries that the earlier list `$0` lacks. */
const APPEND_MOVED = `export LC_ALL=C; : >>"$0" && sort -z -T "\${1%/*}" -o "$1" "$1" &&
  comm -z -13 "$0" "$1" >"$1.new" && cut -z -d ' ' -f 2- "$1.new" >>"$2" && sort -z -u -T "\${2%/*}" -o "$2" "$2"`;

export interface ChangesCopy {
  readonly source: string;
  readonly target: string;
  /** From `markBeforeFlush`, at the start of the last complete copy to `target`. */
  readonly mark: number;
  /** A folder that is replaced, and removed afterwards. */
  readonly scratch: string;
  readonly signal: AbortSignal;
}

/** The mark of a copy. Call `syncFileSystem` for the source after this, and then copy. */
export function markBeforeFlush(now: number): number {
  return now - CLOCK_SLACK_MS;
}

/** The file beside a copy that `copyChanges` keeps. Without it, all files are copied again. */
export function inodeListOf(target: string): string {
  return `${target}.inodes`;
}

/**
 * Makes the target equal to the source. It replaces changed files and never writes into them, so they may have hard links in other copies.
 * @returns why the copy lacks some files, if it does
 * @throws UserError if the target cannot be trusted any longer
 */
export async function copyChanges({ source, target, mark, scratch, signal }: ChangesCopy): Promise<string | undefined> {
  const changedFiles = join(scratch, 'changed');
  const inodes = join(scratch, 'inodes');
  const paths = ['volume/', `${target}/`];
  const flaws: string[] = [];
  await withFolderView(scratch, new Map([['volume', source]]), async ({ launcher, cwd }) => {
    const run = async (command: readonly string[], someFailed?: number): Promise<void> => {
      const [program = '', ...args] = [...launcher, ...command];
      const { code, stderr } = await tryProgram(program, args, { cwd, signal });
      const reason = terminalText(stderr.trim().split('\n')[0]!.slice(0, 300));
      if (code === someFailed) flaws.push(reason);
      else if (code !== 0 && code !== RSYNC_SOME_VANISHED)
        throw new UserError(reason || `${command[0]} has failed with the code ${code}`);
    };
    const listFiles = ['-ignore_readdir_race', '-type', 'f', '-fprintf', inodes, '%i %P\\0'];
    await run(['find', 'volume', ...listFiles, '-newerct', `@${mark / 1000}`, '-fprintf', changedFiles, '%P\\0'], 1);
    await run(['sh', '-c', APPEND_MOVED, inodeListOf(target), inodes, changedFiles]);
    if ((await stat(changedFiles)).size > 0) {
      const listed = ['--from0', `--files-from=${changedFiles}`, '--ignore-missing-args'];
      await run([...RSYNC, ...listed, '--ignore-times', '--force', ...paths], RSYNC_SOME_FAILED);
    }
    // The window of -1 compares nanoseconds.
    await run([...RSYNC, '--delete', '--modify-window=-1', ...paths], RSYNC_SOME_FAILED);
    if (flaws.length === 0) await rename(inodes, inodeListOf(target));
  });
  return flaws[0];
}
