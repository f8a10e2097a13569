import { constants, type FileHandle, open, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { errorMessage } from '#machinery';

/**
 * The socket in the launcher's state directory on which a container's first process waits for its start (`ready` in
 * perl/steps.pl).
 */
export const startSocket = 'start';

/**
 * Starts a created container by connecting to its socket, from which it reads an error message, or nothing if the program runs.
 * @param state the launcher's state directory of the container
 * @returns the error; empty on success
 */
export async function startLaunched(state: string): Promise<string> {
  let directory: FileHandle | undefined;
  try {
    directory = await open(state, constants.O_RDONLY | constants.O_DIRECTORY);
    // Addressed through the directory's descriptor: a socket's path is limited to 108 bytes (unix(7)).
    const said = await text(connect(`/proc/self/fd/${directory.fd}/${startSocket}`));
    await rm(path.join(state, startSocket), { force: true });
    return said === '' ? '' : `unable to start container process: ${said}`;
  } catch (error) {
    return `unable to start container process: ${errorMessage(error)}`;
  } finally {
    await directory?.close();
  }
}
