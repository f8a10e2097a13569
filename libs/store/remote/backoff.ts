import { backoffMs as exponentialMs } from '#machinery';

/** The delay before the next connection to the store. */
export function backoffMs(attempt: number, random: () => number): number {
  return exponentialMs(attempt, { firstMs: 50, maxMs: 2_000 }, random);
}
