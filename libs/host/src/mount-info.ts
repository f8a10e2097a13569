/** Mount points at and below a directory, the deepest first, from the text of /proc/self/mountinfo (proc(5)). */
export function mountsBelow(mountInfo: string, directory: string): string[] {
  return mountInfo
    .split('\n')
    .map((line) => unescapePath(line.split(' ')[4] ?? ''))
    .filter((path) => isWithin(path, directory))
    .sort((a, b) => b.length - a.length);
}

/** Also true for the directory itself. */
export function isWithin(path: string, directory: string): boolean {
  return directory === '/' || `${path}/`.startsWith(`${directory}/`);
}

/** Whitespace and backslashes in paths are escaped in octal. */
export function unescapePath(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
}
