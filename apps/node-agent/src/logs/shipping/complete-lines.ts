const newline = 0x0a;
const space = 0x20;
const partial = 'P'.charCodeAt(0);
const errorStream = 'e'.charCodeAt(0);

/**
 * The length of the entries in CRI's format that form complete lines. The runtime divides long lines into partial entries, and entries of the
 * other stream may be between them.
 */
export function lengthOfCompleteLines(entries: Buffer): number {
  const isOpen = { stdout: false, stderr: false };
  let complete = 0;
  let start = 0;
  for (let end = entries.indexOf(newline); end >= 0; end = entries.indexOf(newline, start)) {
    // `<time> stdout P <text>`
    const afterTime = entries.indexOf(space, start);
    const stream = entries[afterTime + 4] === errorStream ? 'stderr' : 'stdout';
    isOpen[stream] = afterTime >= 0 && afterTime < end && entries[afterTime + 8] === partial;
    start = end + 1;
    if (!isOpen.stdout && !isOpen.stderr) complete = start;
  }
  return complete;
}

/** The length of complete entries, of which the last may be partial. */
export function lengthOfEntries(entries: Buffer): number {
  return entries.lastIndexOf(newline) + 1;
}
