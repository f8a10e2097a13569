import { connect } from 'node:net';
import { type DataDirectory, writeKubeconfig } from '#cluster';
import { type ImageLogins } from '#images';
import { systemClock } from '#machinery';
import { DatabaseOnDemand, imageLoginsOf } from '../../../composition';
import { type HostingOptions } from '../hosting/in-process';
import { openPort, type OpenPort } from './ports';
import { type ContainerServices, type MachineServices, type Status } from './protocol';
import { splice, type Tunnel } from './tunnel';

/** Does for a cluster in a container what only a process on the user's machine can do. */
export class MachineSide {
  /** As the container has last reported it. */
  status: Status = { problems: [], refusedWrites: [] };
  readonly services: MachineServices;
  private readonly ports = new Map<number, OpenPort>();
  private readonly database: DatabaseOnDemand;
  private readonly closing = new AbortController();

  constructor(
    directory: DataDirectory,
    { config, logger, progress, onInternalError }: HostingOptions,
    tunnel: () => Tunnel<ContainerServices>,
  ) {
    let logins: ImageLogins | undefined;
    const { signal } = this.closing;
    this.database = new DatabaseOnDemand({ directory: directory.postgres, clock: systemClock, logger });
    this.services = {
      calls: {
        openPort: async ({ id, protocol, at, target }) => {
          const opened = await openPort(protocol, at, (port) =>
            tunnel().stream('connect', { protocol, ip: target.ip, port: target.port || port }),
          );
          if (signal.aborted) opened.close();
          else this.ports.set(id, opened);
          return opened.port;
        },
        closePort: (id) => {
          this.ports.get(id)?.close();
          this.ports.delete(id);
        },
        credentialsFor: (image) => (logins ??= imageLoginsOf(config, logger, signal)).credentialsFor(image),
        writeKubeconfig: (access) => writeKubeconfig(directory, access),
        startDatabase: () => this.database.address(),
        progress,
        status: (status) => void (this.status = status),
        internalError: (stack) => onInternalError(Object.assign(new Error(stack.split('\n')[0]), { stack })),
      },
      streams: {
        database: async (channel) => {
          const { host, port } = await this.database.address();
          splice(channel, connect(`${host}/.s.PGSQL.${port}`));
        },
      },
    };
  }

  async close(): Promise<void> {
    this.closing.abort();
    for (const port of this.ports.values()) port.close();
    this.ports.clear();
    await this.database.stop();
  }
}
