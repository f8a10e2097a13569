import { type Clock, PeriodicTask } from '#machinery';
import { type KeyValueStore, type LocalStore } from '#store';
import { type Logger } from '#telemetry';

const CHECK_MS = 10_000;
/** Closer to the quota, the next few writes would raise the alarm again. */
const SAFE_SHARE = 0.9;

/**
 * Disarms the NOSPACE alarm when there is room again, after a higher quota or after deletions. etcd leaves that to `etcdctl`. A member
 * whose quota is still too low raises the alarm anew.
 */
export function watchQuotaAlarm(
  store: KeyValueStore & Partial<LocalStore>,
  clock: Clock,
  logger: Logger,
): PeriodicTask {
  const disarmIfSafe = async (): Promise<void> => {
    const { administration } = store;
    const alarms = administration?.alarms('nospace') ?? [];
    if (administration === undefined || alarms.length === 0) return;
    const { size } = await store.status();
    if (size >= SAFE_SHARE * administration.quotaBytes) return;
    for (const alarm of alarms) await administration.changeAlarm('disarm', alarm);
    logger.info({ size }, 'the store has room again, and accepts writes');
  };
  const task = new PeriodicTask(clock, CHECK_MS, () =>
    disarmIfSafe().catch((err: unknown) => logger.warn({ err }, 'cannot disarm the NOSPACE alarm yet')),
  );
  task.startNow();
  return task;
}
