import { commandFor, dataDirectory } from '#cluster';
import { UserError } from '#machinery';
import { SettingsError } from '#process';
import { StoreError } from '#store';

/** Explanations of system errors, by code. */
const advice: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is used up',
  ENOTDIR: 'a part of the path is not a directory',
  EEXIST: 'there is a file of that name',
  ENAMETOOLONG: 'the path is too long',
};

/** How etcd's message for a full disk or quota begins. */
const NO_SPACE = 'etcdserver: mvcc: database space exceeded';
const WRITE_CALLS: ReadonlySet<string> = new Set(['write', 'writev', 'fsync', 'fdatasync', 'ftruncate', 'close']);

/** Converts start errors that the user can fix to a `UserError`. Returns other errors unchanged. */
export function explainStartError(error: unknown, { root }: { readonly root: string }): unknown {
  if (error instanceof StoreError && error.code === 'corrupt') {
    const way = `Restore the directory from a backup, or delete the cluster with ${commandFor(dataDirectory(root), 'down --purge')}.`;
    return new UserError(`the data is damaged, and nothing was changed: ${error.message}\n${way}`, { cause: error });
  }
  if (error instanceof SettingsError) return new UserError(error.problems.join('\n'), { cause: error });
  if (!(error instanceof Error)) return error;
  // An `ApiError` if the gateway's first write fails, a `StoreError` if opening the store does.
  if (error.message.startsWith(NO_SPACE)) {
    // Without details if the store has reached its quota, or a member has no space.
    const problem = error.message === NO_SPACE ? 'its disk is full, or the store is at its quota' : 'the disk is full';
    return new UserError(`cannot write to the data directory ${root}: ${problem}`, { cause: error });
  }
  const {
    code = '',
    path,
    address,
    port,
    syscall,
  } = error as NodeJS.ErrnoException & { address?: string; port?: number };
  if (code === 'EADDRINUSE' && address !== undefined && path === undefined) {
    const text = `port ${port} is in use by another program; choose one with --port, or any free port with --port 0`;
    return new UserError(text, { cause: error });
  }
  if (code === 'EACCES' && syscall === 'listen' && path === undefined) {
    return new UserError(`no permission to listen on port ${port}; choose one above 1023 with --port`, {
      cause: error,
    });
  }
  const words = advice[code];
  if (words === undefined) return error;
  // Node names no path if writing to an open file fails. All files that a start writes are in the data directory.
  if (path === undefined && syscall !== undefined && WRITE_CALLS.has(syscall)) {
    return new UserError(`cannot write to the data directory ${root}: ${words}`, { cause: error });
  }
  if (path === undefined) return error;
  return new UserError(`cannot use the data directory ${root}: ${words} (${path})`, { cause: error });
}
