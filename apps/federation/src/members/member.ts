import { type ResourceDefinition } from '#api';
import { type ClosableObjectClient, createHttpClient } from '#client';
import { type ControllerDependencies } from '#controller';
import { type ObjectKey } from '#machinery';
import { Connection, type ConnectionOptions } from './connection';
import { managedLabel } from '../overrides/manifest';
import { MemberWatch, type Selection } from './member-watch';

const deadlineMs = 5_000;
const copies: Selection = { labelSelector: `${managedLabel}=true` };

type Surroundings = Pick<ControllerDependencies, 'clock' | 'random' | 'logger'>;

/** A member cluster that is connected. */
export class Member {
  readonly client: ClosableObjectClient;
  readonly connection: Connection;
  private readonly watches = new Map<string, MemberWatch>();

  constructor(
    options: ConnectionOptions,
    private readonly surroundings: Surroundings,
  ) {
    const { server, caPem: ca, token } = options;
    this.connection = new Connection(options);
    this.client = createHttpClient({ server, ca, token, deadlineMs, userAgent: 'nestor-federation', ...surroundings });
  }

  /** Reports changes of a resource, from the first call on. @param selection default: all copies */
  follow(resource: ResourceDefinition, onChange: (key: ObjectKey) => void, selection: Selection = copies): void {
    const name = watchName(resource, selection);
    if (this.watches.has(name)) return;
    const { connection, surroundings } = this;
    this.watches.set(name, new MemberWatch({ connection, resource, selection, onChange, ...surroundings }));
  }

  /** Stops the watch that `follow` started with the same arguments. */
  unfollow(resource: ResourceDefinition, selection: Selection): void {
    const name = watchName(resource, selection);
    this.watches.get(name)?.stop();
    this.watches.delete(name);
  }

  /** Starts the watches of a former connection to the same cluster. */
  continueWatches({ watches }: Member): void {
    for (const { options } of watches.values()) this.follow(options.resource, options.onChange, options.selection);
  }

  async close(): Promise<void> {
    for (const watch of this.watches.values()) watch.stop();
    this.connection.close();
    await this.client.close();
  }
}

function watchName({ plural, group }: ResourceDefinition, selection: Selection): string {
  const { namespace = '', labelSelector = '', fieldSelector = '' } = selection;
  return `${plural}.${group} ${namespace} ${labelSelector} ${fieldSelector}`;
}
