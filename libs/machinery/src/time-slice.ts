import { type Clock } from './clock';
import { getOrCreate } from './maps';

const SLICE_MS = 10;

/** The time for bulk work in the current turn of the event loop. */
interface Slice {
  readonly endsAt: number;
  readonly nextTurn: Promise<void>;
}

/** The components of a cluster share a clock, and so they share a slice. */
const slices = new Map<Clock, Slice>();

/**
 * Starts `work` at once, unless 10 ms have passed since the first such call in this turn of the event loop. It then starts in a later
 * turn, in the order of the calls, so that requests and timers are served in between.
 */
export function inTimeSlice<T>(clock: Clock, work: () => Promise<T>): Promise<T> {
  const { endsAt, nextTurn } = getOrCreate(slices, clock, () => ({
    endsAt: clock.monotonic() + SLICE_MS,
    nextTurn: new Promise<void>((resolve) =>
      setImmediate(() => {
        slices.delete(clock);
        resolve();
      }),
    ),
  }));
  return clock.monotonic() < endsAt ? work() : nextTurn.then(() => inTimeSlice(clock, work));
}
