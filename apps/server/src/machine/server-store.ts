import { Inject, Injectable } from '@nestjs/common';
import { storeAddressOf, toUserError } from '#cluster';
import { systemClock } from '#machinery';
import { connectStore, type KeyValueStore } from '#store';
import { type Logger } from '#telemetry';
import { LocalServer, LOGGER } from './local-server';
import { ServerList } from './server-list';

/** The cluster's store, for state that all servers share. Its keys begin with `/nestor/`. */
@Injectable()
export class ServerStore {
  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** Calls `work` with a new connection, and closes it afterwards. */
  async use<T>(work: (store: KeyValueStore) => Promise<T>): Promise<T> {
    const address = storeAddressOf(this.local.directory, this.servers.current());
    const store = await connectStore({ ...address, clock: systemClock, random: Math.random, logger: this.logger });
    try {
      return await work(store);
    } catch (error) {
      throw toUserError(error);
    } finally {
      await store.close();
    }
  }
}
