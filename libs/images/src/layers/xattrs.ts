import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readAtMost } from '#machinery';
import { hasProgram, tryProgram } from '#host';

const maxDumpBytes = 256 * 2 ** 20;

/**
 * Whether to apply an extended attribute from an image: only file capabilities and `user.*`. Attributes of overlayfs would change
 * how layers are merged, and the attributes of security modules and IMA are the business of the host.
 */
export function isWanted(name: string): boolean {
  if (!/^[\x21-\x7e]{1,255}$/.test(name) || /[=\\]/.test(name)) return false;
  return name === 'security.capability' || (name.startsWith('user.') && !name.startsWith('user.overlay.'));
}

/** Whether an archive of a tree has the attribute. Without its ACL, a file would give its group the permissions of the ACL's mask. */
export function isPreserved(name: string): boolean {
  return isWanted(name) || name === 'system.posix_acl_access' || name === 'system.posix_acl_default';
}

/** Attributes by path relative to the layer's root. Each character of a path is a byte (latin1). */
export type XattrsByPath = ReadonlyMap<string, ReadonlyMap<string, Buffer>>;

/**
 * Sets extended attributes with one run of `setfattr` (Debian: `attr`), because Node has no API for them. Resolves with an error
 * message if this fails, and otherwise with undefined. As in containerd, an image is usable without them.
 */
export async function setXattrs(root: string, wanted: XattrsByPath): Promise<string | undefined> {
  if (!(await hasProgram('setfattr'))) return 'the program setfattr is not installed (Debian: attr)';
  const options = { cwd: root, input: dumpOf(wanted) };
  const { code, stderr } = await tryProgram('setfattr', ['--no-dereference', '--restore=-'], options);
  return code === 0 ? undefined : stderr.trim().slice(0, 500) || `setfattr ended with ${code}`;
}

/**
 * Reads the preserved attributes in a tree, without following links. Empty if `getfattr` (Debian: `attr`) is not installed.
 * @throws if they are too large to hold in memory
 */
export async function getXattrs(root: string): Promise<XattrsByPath> {
  if (!(await hasProgram('getfattr'))) return new Map();
  // Its exit code is ignored, because it is not 0 if a file has disappeared meanwhile.
  const args = [
    '-RPh',
    '--dump',
    '--match=^(user[.]|security[.]capability|system[.]posix_acl_)',
    '--encoding=hex',
    '.',
  ];
  const child = spawn('getfattr', args, { cwd: root, stdio: ['ignore', 'pipe', 'ignore'] });
  const tooLarge = (): Error => new Error(`they have more than ${maxDumpBytes / 2 ** 21} MiB`);
  const reading = readAtMost(child.stdout, maxDumpBytes, tooLarge).finally(() => child.kill());
  const [dump] = await Promise.all([reading, once(child, 'close')]);
  const found = new Map<string, ReadonlyMap<string, Buffer>>();
  for (const [, shown = '', lines = ''] of dump.toString('latin1').matchAll(/^# file: (.*)\n((?:.+\n)*)/gm)) {
    const path = shown.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
    const attributes = [...lines.matchAll(/^(.*)=0x(\w*)$/gm)]
      .map(([, name = '', hex = '']) => [name, Buffer.from(hex, 'hex')] as const)
      .filter(([name]) => isPreserved(name));
    if (attributes.length > 0) found.set(path === '.' ? '' : path, new Map(attributes));
  }
  return found;
}

/** Encodes attributes in the format of `getfattr --dump`, with octal escapes in paths. */
function dumpOf(wanted: XattrsByPath): string {
  return [...wanted]
    .map(([path, attributes]) => {
      const shown = path.replace(/[^\w./-]/g, (byte) => `\\${byte.charCodeAt(0).toString(8).padStart(3, '0')}`);
      const lines = [...attributes].map(([name, value]) => `${name}=0x${value.toString('hex')}`);
      return [`# file: ./${shown}`, ...lines, ''].join('\n');
    })
    .join('\n');
}
