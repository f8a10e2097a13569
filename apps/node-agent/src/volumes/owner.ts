import fs from 'node:fs/promises';

/**
 * Sets the owner and group of a file, without following links. If the IDs are not mapped in the user namespace of a
 * rootless node, the error says what to install.
 */
export async function giveTo(file: string | Buffer, uid: number, gid: number): Promise<void> {
  try {
    await fs.lchown(file, uid, gid);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
    throw new Error(
      `files cannot be given to user ${uid} and group ${gid}, which are not mapped in the user namespace of this node: to map more, install newuidmap (Debian: uidmap) and add a range to /etc/subuid and /etc/subgid`,
      { cause: error },
    );
  }
}
