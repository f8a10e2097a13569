import { type SharedProcessReport, type SharedProcessRequest, sharingProcesses } from '#cluster';
import { type App, runProcess } from '#process';
import { createLogger } from '#telemetry';

/**
 * Runs several of a server's processes in this one, each with its own settings, health port and log. A line of a log begins with its
 * owner's name and a tab.
 * @param onStarted called when the last of them has started
 */
export function runShared(
  chooseApps: (name: string, env: NodeJS.ProcessEnv) => readonly App[],
  onStarted: () => Promise<void>,
): void {
  /** By name, in the order of their start. */
  const stops = new Map<string, () => void>();
  let isEnding = false;
  // Stop in reverse order: the controllers release their Leases through the gateway and the store.
  const stopLast = (): void => ([...stops.values()].at(-1) ?? (() => process.exit(0)))();

  async function start(name: string, env: NodeJS.ProcessEnv): Promise<void> {
    const write = (text: string): void => void process.stderr.write(text.replace(/^(?=.)/gm, `${name}\t`));
    const stopping = new AbortController();
    const removals: (() => void)[] = [];
    stops.set(name, () => stopping.abort());
    await runProcess(chooseApps(name, env), [], {
      env,
      print: (_, text) => write(text),
      createLogger: (component, level) => createLogger(component, { level, destination: { write } }),
      on(event, listener) {
        if (event === 'SIGTERM') stopping.signal.addEventListener('abort', listener);
        if (event === 'SIGTERM' || event === 'SIGINT') return;
        process.on(event, listener);
        removals.push(() => process.off(event, listener));
      },
      exit(code) {
        // A failed component may still hold ports and file locks, so the whole process exits.
        if (code !== 0) process.exit(code);
        for (const remove of removals) remove();
        stops.delete(name);
        if (isEnding || stops.size === 0) stopLast();
        else process.send?.({ stopped: name } satisfies SharedProcessReport);
      },
    });
    if (name === sharingProcesses.at(-1)) await onStarted();
  }

  process.on('message', (request: SharedProcessRequest) => {
    if (isEnding) return;
    if ('stop' in request) stops.get(request.stop)?.();
    else void start(request.start, request.env);
  });
  for (const event of ['SIGTERM', 'SIGINT', 'disconnect']) {
    process.on(event, () => {
      isEnding = true;
      stopLast();
      // The supervisor has died, and NATS with it, so no Lease can be released. Stop all components at once to free their ports.
      if (event === 'disconnect') for (const stop of stops.values()) stop();
    });
  }
}
