import { encodeJson } from '#machinery';

const fnvPrime = 16777619;
const fnvOffset = 2166136261;
/** The alphabet of upstream's `rand.SafeEncodeString`: without vowels, and without digits that resemble them. */
const safeAlphabet = 'bcdfghjklmnpqrstvwxz2456789';

/**
 * A short hash for names and labels: FNV-1 of the JSON that Go would write, followed by the collision count, in upstream's alphabet. A
 * StatefulSet's revisions get the same names as upstream. Those of DaemonSets and ReplicaSets differ, since upstream hashes a dump of Go
 * structures for them.
 */
export function contentHash(value: unknown, collisionCount: number | undefined): string {
  let hash = fnvOffset;
  const text = escapeAsGo(canonicalJson(value)) + (collisionCount === undefined ? '' : String(collisionCount));
  for (const byte of Buffer.from(text, 'utf8')) hash = (Math.imul(hash, fnvPrime) ^ byte) >>> 0;
  return [...String(hash)].map((digit) => safeAlphabet.charAt(digit.charCodeAt(0) % safeAlphabet.length)).join('');
}

/** Go's encoder escapes what is special in HTML and JavaScript. */
function escapeAsGo(json: string): string {
  return json.replace(/[<>&\u2028\u2029]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** JSON with sorted keys and without undefined fields. */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  if (typeof value !== 'object' || value === null) return encodeJson(value ?? null);
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, field]) => `${JSON.stringify(name)}:${canonicalJson(field)}`);
  return `{${fields.join(',')}}`;
}
