import { type Clock, waitAtMost } from '#machinery';
import { type Logger, type RunningComponent } from '#telemetry';

const componentLimitMs = 6000;
/** When this time is used up, the remaining components get `hurriedLimitMs` each. `nestor down` waits for 30 s. */
const totalLimitMs = 12_000;
const hurriedLimitMs = 100;
/** These finish writes that clients have been promised, so they are never hurried. */
const neverHurried: ReadonlySet<string> = new Set(['gateway', 'store', 'postgres']);
const unhurriedLimitMs = 10_000;

/**
 * Stops components in the reverse order of their start, and empties the list. Leaves behind a component that does not stop in time,
 * for example because its writes wait for a webhook. Never rejects.
 */
export async function stopComponents(components: RunningComponent[], clock: Clock, logger: Logger): Promise<void> {
  let deadline = clock.monotonic() + totalLimitMs;
  for (const component of components.splice(0).reverse()) {
    const { name, stopMs = 0 } = component;
    const leftMs = Math.max(hurriedLimitMs, Math.min(componentLimitMs, deadline - clock.monotonic()));
    const limitMs = stopMs + (neverHurried.has(name) ? unhurriedLimitMs : leftMs);
    deadline += stopMs;
    const stopped = Promise.resolve()
      .then(() => component.stop())
      .catch((error: unknown) => logger.error({ err: error, component: name }, 'a component did not stop cleanly'))
      .then(() => true);
    if (!(await waitAtMost(clock, limitMs, stopped)))
      logger.warn({ component: name, limitMs }, 'a component did not stop in time');
  }
}
