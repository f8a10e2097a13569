/** Quotes a word of a command that the user may paste into a shell. */
export function shellWord(word: string): string {
  if (process.platform === 'win32') return /^[\w\\/.:@-]+$/.test(word) ? word : `"${word}"`;
  return /^[\w/.:@-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
