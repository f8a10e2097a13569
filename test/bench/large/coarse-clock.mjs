const TICK_MS = 100;
const callbacksByTick = new Map();

function fire(tick) {
  const callbacks = callbacksByTick.get(tick);
  callbacksByTick.delete(tick);
  for (const callback of callbacks) callback();
}

/** A `Clock` whose timers fire together ten times a second, so that thousands of agents do not each wake their process. */
export const coarseClock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  setTimer(delayMs, callback) {
    const tick = Math.round((performance.now() + Math.max(delayMs, TICK_MS)) / TICK_MS);
    if (!callbacksByTick.has(tick)) {
      callbacksByTick.set(tick, new Set());
      setTimeout(fire, Math.max(0, tick * TICK_MS - performance.now()), tick);
    }
    const callbacks = callbacksByTick.get(tick).add(callback);
    return { cancel: () => callbacks.delete(callback) };
  },
};
