import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The shell commands of each section of a page, by its heading. @param page a path in the repository */
export function readSections(page: string): Map<string, string> {
  const sections = readFileSync(join(__dirname, '../..', page), 'utf8').split(/^## /m);
  const commandsIn = (text: string): string =>
    Array.from(text.matchAll(/^```sh\n(.*?)^```/gms), ([, code]) => code).join('');
  return new Map(sections.map((text) => [text.split('\n')[0] ?? '', commandsIn(text)]));
}
