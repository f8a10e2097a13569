import { scaleTimeout } from '#machinery';

/**
 * The pause between two checks of a start. It grows once the start takes longer than usual, because on a slow machine frequent checks
 * take half of the processor from the processes that they wait for.
 */
export function pollDelayMs(waitedMs: number): number {
  return Math.min(15_000, Math.max(scaleTimeout(200), (waitedMs - 15_000) / 8));
}
