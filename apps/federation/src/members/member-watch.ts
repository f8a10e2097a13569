import { type ResourceDefinition } from '#api';
import { collectionPath, withQuery } from '#client';
import { type Clock, decodeJson, delay, type KubernetesObject, type ObjectKey } from '#machinery';
import { type Logger } from '#telemetry';
import { streamLines } from '#host';
import { type Connection } from './connection';

const watchSeconds = 300;
const retryMs = 1_000;

export interface Selection {
  /** Default: all namespaces. */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface MemberWatchOptions {
  readonly connection: Connection;
  readonly resource: ResourceDefinition;
  readonly selection: Selection;
  readonly clock: Clock;
  readonly random: () => number;
  readonly logger: Logger;
  /** Called for every object that was changed or deleted on the member, and for all after an interruption. */
  readonly onChange: (key: ObjectKey) => void;
}

/** Follows objects of one resource on a member cluster. Keeps no objects, only reports which have changed. */
export class MemberWatch {
  private readonly stopping = new AbortController();

  constructor(readonly options: MemberWatchOptions) {
    void this.run();
  }

  stop(): void {
    this.stopping.abort();
  }

  /** Never rejects. */
  private async run(): Promise<void> {
    const { clock, random, logger, resource } = this.options;
    const { signal } = this.stopping;
    while (!signal.aborted) {
      try {
        await this.follow(signal);
      } catch (error) {
        if (signal.aborted) return;
        logger.debug({ err: error, resource: resource.plural }, 'the watch of a member cluster has ended');
      }
      await delay(clock, retryMs * (0.5 + random()), signal).catch(() => undefined);
    }
  }

  private async follow(signal: AbortSignal): Promise<void> {
    const { connection, resource, selection, onChange } = this.options;
    // Without a resourceVersion the server begins with all current objects, so that nothing is missed between two watches.
    const path = withQuery(collectionPath(resource, selection.namespace), {
      watch: 'true',
      labelSelector: selection.labelSelector,
      fieldSelector: selection.fieldSelector,
      timeoutSeconds: watchSeconds,
    });
    const response = await connection.open(path, (watchSeconds + 30) * 1000, signal);
    try {
      if (response.statusCode !== 200) throw new Error(`the server responded with ${response.statusCode}`);
      for await (const line of streamLines(response)) {
        if (line === '') continue;
        const { type, object } = decodeJson(line) as unknown as { type: string; object: KubernetesObject };
        if (type === 'ERROR') return;
        onChange({ namespace: object.metadata?.namespace ?? '', name: object.metadata?.name ?? '' });
      }
    } finally {
      response.destroy();
    }
  }
}
