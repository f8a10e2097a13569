import { isDeepStrictEqual } from 'node:util';
import { Inject, Injectable } from '@nestjs/common';
import { createTransportClient, KubeconfigConnection, type ObjectClient } from '#client';
import { readCredentials } from '#cluster';
import { createWatchInformerFactory } from '#controller';
import { ApiError, scaleTimeout, type Stored, systemClock, unlessAborted, waitAtMost } from '#machinery';
import { type Logger } from '#telemetry';
import { type ReplicatedVolume, replicatedVolumes, wellFormed } from '#volumes/replicated';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { type RepeatedTask } from '../../machine/repeated-task';
import { installObjects, installSnapshotApi } from './install';

const CHECK_MS = 2_000;
const MAX_RETRY_MS = 6_000;
const SYNC_MS = scaleTimeout(10_000);

/** The supervisor's view of the ReplicatedVolumes. It keeps the last one while the API is down, so that replication goes on. */
@Injectable()
export class VolumeApi {
  /** Undefined until the API has responded once. */
  list: (() => readonly ReplicatedVolume[]) | undefined;
  private stored: () => readonly Stored<ReplicatedVolume>[] = () => [];
  /** Undefined while the API is down. */
  client: ObjectClient | undefined;
  private task: RepeatedTask | undefined;
  /** Since the watch last worked. */
  private attempts = 0;

  constructor(
    private readonly local: LocalServer,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** Also of the malformed volumes, which `list` leaves out. Their data must not look ownerless. */
  names(): Set<string> {
    return new Set(this.stored().map(({ metadata }) => metadata.name));
  }

  /** Watches until the supervisor stops. Calls `onChange` when a spec may have changed. */
  follow(onChange: () => void): void {
    this.task = this.lifetime.repeat({
      name: 'volume-watch',
      pauseMs: () => Math.min(MAX_RETRY_MS, CHECK_MS + 250 * this.attempts),
      run: () => this.watch(onChange),
    });
  }

  private async install(client: ObjectClient): Promise<void> {
    await installObjects(client);
    // A policy of the cluster may refuse these objects, and volumes work without them.
    await installSnapshotApi(client).catch((error: unknown) => {
      if (!(error instanceof ApiError) || error.code >= 500 || error.code === 429) throw error;
      this.logger.warn({ err: error }, 'cannot install the VolumeSnapshot API');
    });
  }

  /** Ends when the watch fails. A new one has current credentials, and starts sooner than the informer's back-off would allow. */
  private async watch(onChange: () => void): Promise<void> {
    this.attempts++;
    const { signal } = this.lifetime;
    const effects = { clock: systemClock, random: Math.random };
    const access = await readCredentials({ dataDir: this.local.directory.root });
    const connection = new KubeconfigConnection(access, { ...effects, userAgent: 'nestor-volumes', connections: 4 });
    const client = createTransportClient(connection, effects);
    const informers = createWatchInformerFactory({ ...effects, client, connection, logger: this.logger });
    try {
      if (this.list === undefined) await unlessAborted(signal, () => this.install(client));
      const informer = informers.informer(replicatedVolumes);
      await unlessAborted(signal, () => waitAtMost(systemClock, SYNC_MS, informer.waitFor(0)));
      if (!informer.hasSynced()) throw new Error(informers.problems().join('; '));
      this.stored = () => informer.lister.list();
      this.list = () => wellFormed(replicatedVolumes, this.stored());
      this.client = client;
      this.attempts = 0;
      // This run lasts as long as the watch works, so its end would clear an earlier failure too late.
      if (this.task !== undefined) this.task.failure = undefined;
      informer.addHandler({
        onAdd: onChange,
        onUpdate: ({ spec }, old) => isDeepStrictEqual(spec, old.spec) || onChange(),
        onDelete: onChange,
      });
      onChange();
      while (!signal.aborted && informers.problems().length === 0) await this.lifetime.pause(CHECK_MS);
      const last = this.stored();
      this.stored = () => last;
    } finally {
      this.client = undefined;
      await informers.stop();
      await client.close();
    }
  }
}
