/** npm and the Nest CLI forward the signal that a terminal also sends, so one Ctrl-C can arrive twice within this time. */
export const REPEATED_SIGNAL_MS = 500;

/** Calls `stop` at the first SIGINT or SIGTERM; a second Ctrl-C ends the process. The result removes the handlers. */
export function onStopSignal(stop: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const remove = (): void => {
    clearTimeout(timer);
    process.off('SIGINT', handle).off('SIGTERM', handle);
  };
  const handle = (signal: NodeJS.Signals): void => {
    if (timer !== undefined) return;
    timer = setTimeout(() => process.off(signal, handle), REPEATED_SIGNAL_MS).unref();
    stop();
  };
  process.on('SIGINT', handle).on('SIGTERM', handle);
  return remove;
}
