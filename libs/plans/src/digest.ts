import { createHash } from 'node:crypto';
import { isObject } from '#machinery';
import { type Plan } from './plan';

/** Identifies what a person confirms. Two plans have the same digest if they differ only in `notes` and in a command's own fields. */
export function digestPlan({ kind, lines, risks, deletes, keeps, loses, unknown, reliesOn, question }: Plan): string {
  const confirmed = [kind, lines, deletes, keeps, loses, unknown, reliesOn, question, ...(risks ?? [])];
  return createHash('sha256').update(JSON.stringify(confirmed, toCanonical)).digest('hex');
}

/** The IDs of store members are bigints. The keys of a stored object have no fixed order. */
function toCanonical(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  return isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
}
