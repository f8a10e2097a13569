import { type FSWatcher, watch } from 'node:fs';
import { type Logger } from '#telemetry';
import { type RuntimeEvent } from '../container-runtime';

interface Listener {
  readonly event: (event: RuntimeEvent) => void;
  readonly resync: () => void;
}

/**
 * Publishes container events: the events of the runtime's own actions, and exits, which it learns from the exit files that supervisors
 * write.
 */
export class EventHub {
  private readonly listeners = new Set<Listener>();
  private watcher: FSWatcher | undefined;

  constructor(private readonly logger: Logger) {}

  /** Watches the directory of exit files. @param onFile called with the name of each file that may be new */
  follow(directory: string, onFile: (name: string) => void): void {
    this.watcher = watch(directory, { persistent: false }, (_, name) => {
      if (name === null) this.resync();
      else onFile(name);
    });
    this.watcher.on('error', (error) => {
      // Callers list containers periodically, so they still notice exits, but later.
      this.logger.error({ err: error }, 'cannot watch for container exits: they will be noticed with a delay');
      this.resync();
    });
  }

  subscribe(listener: Listener): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  emit(type: RuntimeEvent['type'], containerId: string, podUid: string): void {
    for (const { event } of this.listeners) event({ type, containerId, podUid });
  }

  close(): void {
    this.watcher?.close();
    this.listeners.clear();
  }

  private resync(): void {
    for (const { resync } of this.listeners) resync();
  }
}
