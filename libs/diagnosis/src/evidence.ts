import { type Evidence } from './problem';

const longestQuote = 600;

/** Evidence from the texts that are not empty. */
export function quote(source: Evidence['source'], ...texts: readonly (string | undefined)[]): Evidence[] {
  return texts.flatMap((text) => {
    if (!text?.trim()) return [];
    return { source, text: text.length > longestQuote ? `${text.slice(0, longestQuote)}…` : text.trimEnd() };
  });
}
