import { resources } from '#api';
import { asAdministrator, operate, type ServerAddress, type ServerDirectory, storeAddressOf } from '#cluster';
import { delay, ignoring, objectKey, systemClock, UserError } from '#machinery';
import { type StoreMember, type StoreOperator } from '#store';
import { serverOf } from '../../machine/local-server';

export type ServerMember = ServerAddress & Pick<StoreMember, 'id' | 'isLearner'>;

const REMOVAL_ATTEMPTS = 10;
const RETRY_MS = 500;
/** For another server's controllers to take over, and for all service proxies to follow them. */
const ENDPOINT_REMOVAL_MS = 5_000;

/** Reads and changes the members of the store, through the first of the servers that responds. Rejects with UserError. */
export class ServerMembers {
  constructor(
    private readonly directory: ServerDirectory,
    private readonly servers: () => readonly ServerAddress[],
  ) {}

  operate<T>(use: (operator: StoreOperator) => Promise<T>, servers = this.servers()): Promise<T> {
    return operate(storeAddressOf(this.directory, servers), use);
  }

  async list(servers = this.servers()): Promise<ServerMember[]> {
    const members = await this.operate((operator) => operator.memberList(), servers).catch((error: unknown) => {
      if (!(error instanceof UserError)) throw error;
      throw new UserError(
        `the store needs a majority of the servers, and does not serve now: ${error.message}. ` +
          'If most servers are lost for good, run nestor server recover',
      );
    });
    return members.map((member) => ({ ...serverOf(member), id: member.id, isLearner: member.isLearner }));
  }

  /** Whether the server's member responds, and has a leader. */
  isUp(server: ServerAddress): Promise<boolean> {
    return this.operate((operator) => operator.status(), [server]).then(
      ({ leader }) => leader !== 0n,
      () => false,
    );
  }

  /** @throws UserError if the store would have no quorum without this member */
  async checkRemoval(member: ServerMember): Promise<void> {
    const rest = (await this.list()).filter(({ id, isLearner }) => id !== member.id && !isLearner);
    const states = await Promise.all(rest.map((one) => this.isUp(one)));
    const down = rest.filter((_, index) => !states[index]).map(({ name }) => name);
    if (2 * down.length < rest.length) return;
    throw new UserError(
      `the store would have no quorum without ${member.name}: ${down.join(', ')} of the remaining ${rest.length} ` +
        'servers cannot vote. Start them again. If most servers are lost for good, run nestor server recover',
    );
  }

  /** Hands the leadership over first, so that writes need not wait for an election. */
  async remove(member: ServerMember): Promise<void> {
    const others = (await this.list()).filter(({ id, isLearner }) => id !== member.id && !isLearner);
    const { leader } = await this.operate((operator) => operator.status(), others);
    if (leader === member.id) {
      const { memberId } = await this.operate((operator) => operator.status(), others);
      await this.operate((operator) => operator.moveLeader(memberId), [member]);
    }
    // A new leader refuses until it has heard from its followers.
    for (let attempt = 1; (await this.list(others)).some(({ id }) => id === member.id); attempt++) {
      await this.operate((operator) => operator.memberRemove(member.id), others).catch(async (error: unknown) => {
        if (attempt === REMOVAL_ATTEMPTS) throw error;
        await delay(systemClock, RETRY_MS);
      });
    }
  }

  /** Marks its pods as terminating first, so that Services stop sending requests to them before their routes go. */
  deleteNode(name: string): Promise<void> {
    return asAdministrator({ dataDir: this.directory.root }, async (client) => {
      const { items: pods } = await client.list(resources.pods, { fieldSelector: `spec.nodeName=${name}` });
      for (const pod of pods) await ignoring(client.delete(resources.pods, objectKey(pod)), 'NotFound');
      if (pods.length > 0) await delay(systemClock, ENDPOINT_REMOVAL_MS);
      await ignoring(client.delete(resources.nodes, { namespace: '', name }), 'NotFound');
    });
  }
}
