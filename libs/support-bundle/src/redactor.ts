import { appendTo, withoutPasswords } from '#machinery';

const MASK = '***';
/** Shorter values occur in any text. */
const MIN_LENGTH = 6;
/** Bounds the memory for values, and the comparisons at one position of a text. */
const MAX_CHARACTERS = 32 << 20;
const MAX_SAME_START = 256;

/** Text that is secret by its form. Repetitions are bounded where a match could otherwise take quadratic time. */
const patterns: readonly RegExp[] = [
  /-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----[\w+/=\s\\]*(?:-----END [A-Z ]{0,20}PRIVATE KEY-----)?/g,
  // JWTs, bootstrap tokens, and seeds of NATS.
  /(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]*/g,
  /\b[a-z0-9]{6}\.[a-z0-9]{16}\b/g,
  /\bS[OAU][A-Z2-7]{56}\b/g,
  // Base64, such as a key without its first line. Digests have no capitals, and paths have punctuation.
  /(?<![A-Za-z0-9+/])(?=[A-Za-z0-9+/]{0,63}[A-Z])[A-Za-z0-9+/]{64,}={0,2}/g,
  /(?<=\b(?:Bearer|Basic) )[\w.~+/=-]{8,}/g,
];
/** `password=x`, `"token":"x y"`, `apiKey: x`, also with the escaped quotes of JSON in JSON. */
const assignment =
  /((?:password|passwd|passphrase|secret|token|credentials?|(?:api|access|private|secret)[_-]?key|key-data)\\*"?(?:=|: ?))(?:(\\*")(?:[^"\\\n]|\\[^"\n])*|[^\s"\\&,{[]+)/gi;

/** Removes secrets from free text: those that it was told, and those that it recognises. */
export class Redactor {
  /** By their first characters, so that one pass over a text finds all. */
  private readonly values = new Map<string, string[]>();
  private characters = 0;

  /** Also covers each line of the value, and the forms that it has in JSON and base64. */
  add(value: string): void {
    const forms = [value, JSON.stringify(value).slice(1, -1), ...value.split('\n').map((line) => line.trim())];
    if (value.length >= MIN_LENGTH) forms.push(Buffer.from(value).toString('base64'));
    for (const form of forms) {
      const start = form.slice(0, MIN_LENGTH);
      const similar = this.values.get(start) ?? [];
      if (form.length < MIN_LENGTH || this.characters > MAX_CHARACTERS || similar.includes(form)) continue;
      if (similar.length === MAX_SAME_START) continue;
      this.characters += form.length;
      appendTo(this.values, start, form);
    }
  }

  redact(text: string): string {
    // Patterns first: a known value may be part of what a pattern needs to see.
    const masked = patterns.reduce((rest, pattern) => rest.replace(pattern, MASK), withoutPasswords(text));
    return this.withoutValues(masked.replace(assignment, `$1$2${MASK}`));
  }

  private withoutValues(text: string): string {
    if (this.values.size === 0) return text;
    let result = '';
    let copied = 0;
    for (let at = 0; at < text.length; at++) {
      for (const value of this.values.get(text.slice(at, at + MIN_LENGTH)) ?? []) {
        if (!text.startsWith(value, at)) continue;
        if (at >= copied) result += text.slice(copied, at) + MASK;
        copied = Math.max(copied, at + value.length);
      }
    }
    return result + text.slice(copied);
  }
}
