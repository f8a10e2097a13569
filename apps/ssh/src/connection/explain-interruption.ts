/** Calls `explain` if the user presses Ctrl-C during `work`. The signal then ends this process, as it would have otherwise. */
export async function explainInterruption<T>(explain: () => void, work: () => Promise<T>): Promise<T> {
  const interrupt = (): void => {
    explain();
    process.kill(process.pid, 'SIGINT');
  };
  process.once('SIGINT', interrupt);
  try {
    return await work();
  } finally {
    process.off('SIGINT', interrupt);
  }
}
