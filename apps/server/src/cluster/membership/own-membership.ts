import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { peerUrl } from '#cluster';
import { createProblem, formatProblemLine, machineRef, type Problem, quote } from '#diagnosis';
import { errorMessage, scaleTimeout, unlessAborted, UserError } from '#machinery';
import { type Logger } from '#telemetry';
import { findLastStoreBackup } from '../../backups/store-backup.service';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer, LOGGER, updateIdentity } from '../../machine/local-server';
import { type ModuleStatus } from '../../machine/module-status';
import { ServerList } from '../../machine/server-list';
import { findStoreDamage } from '../../machine/store-files';
import { ProcessGroup } from '../../machine/processes/process-group';
import { ServerFencing } from './fencing';
import { ServerMembers } from './members';

const PROMOTION_RETRY_MS = scaleTimeout(250);
const REMOVAL_CHECK_MS = 10_000;
/** The processes that need the gateway. */
const components = ['dashboard', 'logs', 'ingress', 'node-agent', 'dns', 'controllers'] as const;

/** Takes this server into and out of the store. */
@Injectable()
export class OwnMembership implements OnApplicationBootstrap {
  private state: 'learner' | 'voter' | 'removed' = 'learner';
  /** Why the last attempt to become a voter has failed. */
  private promotionError: string | undefined;
  private isStoreStopped = false;

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly members: ServerMembers,
    private readonly fencing: ServerFencing,
    private readonly processes: ProcessGroup,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    const { lifetime } = this;
    lifetime.repeat({
      name: 'membership',
      firstPauseMs: PROMOTION_RETRY_MS,
      pauseMs: () => (this.state === 'voter' || this.isStoreStopped ? REMOVAL_CHECK_MS : PROMOTION_RETRY_MS),
      // A request to a store without a majority must not delay the stop.
      run: () => unlessAborted(lifetime.signal, () => this.follow()),
    });
  }

  async status(): Promise<ModuleStatus> {
    const { lines, problems } = this.fencing.status();
    const own = (await this.findDamage()) ?? this.findMembershipProblem();
    return { lines, problems: own === undefined ? problems : [own, ...problems] };
  }

  /** Makes this server's member a voter. Stops the processes if the others have removed it. */
  private async follow(): Promise<'done' | undefined> {
    try {
      await this.stopStoreWhileDamaged();
      await this.announceMove();
      if (await this.isRemoved()) this.state = 'removed';
      else if (this.state === 'learner' && (await this.promote())) this.state = 'voter';
      // From now on an empty folder must not become a new, empty cluster.
      if (this.state === 'voter' && !this.local.self.hasStore)
        await updateIdentity(this.local, { hasStore: true, storeState: 'existing' });
    } catch (error) {
      if (this.state === 'voter') throw error;
      this.promotionError = errorMessage(error);
    }
    if (this.state !== 'removed') return undefined;
    this.logger.error(formatProblemLine(this.findMembershipProblem()!));
    for (const name of [...components, 'gateway', 'nats', 'store'] as const) await this.processes.remove(name);
    return 'done';
  }

  private findMembershipProblem(): Problem | undefined {
    const { name } = this.local.self;
    if (this.state === 'voter') return undefined;
    if (this.state === 'removed') return createProblem('server-removed', machineRef(name), { repairedServer: name });
    return createProblem('server-not-voting', machineRef(name), {}, { evidence: quote('error', this.promotionError) });
  }

  /** Takes the node and the store member out of the cluster. The supervisor keeps running. */
  async leave(): Promise<void> {
    const { members, processes } = this;
    const { self } = this.local;
    const member = (await members.list()).find(({ address }) => address === self.address);
    if (member === undefined) return;
    await members.checkRemoval(member);
    const names = processes.names().filter((name) => name !== 'store' && name !== 'nats');
    try {
      // Stop the components before deleting the Node: a running agent would recreate it. They need the gateway to release
      // their endpoints and leases, so it stops afterwards.
      await Promise.all(components.map((name) => processes.remove(name)));
      if (names.includes('node-agent')) await members.deleteNode(self.name);
      await processes.remove('gateway');
      await members.remove(member);
    } catch (error) {
      for (const name of names) processes.start(name);
      throw new UserError(`${self.name} stays in the cluster: ${errorMessage(error)}`, { cause: error });
    }
    await processes.remove('store');
  }

  private async findDamage(): Promise<Problem | undefined> {
    const damage = findStoreDamage(this.local.directory);
    if (damage === undefined) return undefined;
    const { name } = this.local.self;
    const params =
      this.servers.current().length > 1
        ? { repairedServer: name }
        : { backupHolder: name, storeBackup: (await findLastStoreBackup(this.local, this.logger))?.url ?? '<backup>' };
    return createProblem('store-damaged', machineRef(name), params, { evidence: quote('error', damage) });
  }

  /** Restarts cannot help a damaged store. The other processes go on with the members of the other servers. */
  private async stopStoreWhileDamaged(): Promise<void> {
    const problem = await this.findDamage();
    if (this.isStoreStopped === (problem !== undefined)) return;
    // A member that has lost its files while it runs may have the last copy in its memory, which a backup can still save.
    if (problem !== undefined && (await this.members.isUp(this.local.self))) return;
    this.isStoreStopped = problem !== undefined;
    if (problem === undefined) return this.processes.start('store');
    this.logger.error(formatProblemLine(problem));
    await this.processes.remove('store');
  }

  /** Gives the store the address that `nestor server repair` has chosen. Rejects while there is no majority. */
  private async announceMove(): Promise<void> {
    const { self } = this.local;
    if (self.movedMember === undefined) return;
    // The leader may not reach this server's member yet.
    const servers = [...this.servers.current().slice(1), self];
    const own = (await this.members.list(servers)).find(({ id }) => String(id) === self.movedMember);
    if (own !== undefined && own.address !== self.address)
      await this.members.operate((operator) => operator.memberUpdate(own.id, [peerUrl(self.address)]), servers);
    await updateIdentity(this.local, { movedMember: undefined });
  }

  /** @returns whether the member is a voter */
  private async promote(): Promise<boolean> {
    const { members, servers } = this;
    const { self } = this.local;
    // A new member does not know yet that it is a learner.
    const others = servers.current().slice(1);
    const all = await members.list([...others, self]);
    const own = all.find(({ address }) => address === self.address);
    // It publishes its name when it has started.
    if (own?.name === '') return false;
    if (own?.isLearner) await members.operate((operator) => operator.memberPromote(own.id), others);
    // The store of an adopted cluster has the address of the first attempt.
    else if (own === undefined && others.length === 0 && all.length === 1)
      await members.operate((operator) => operator.memberUpdate(all[0]!.id, [peerUrl(self.address)]));
    return own !== undefined;
  }

  private async isRemoved(): Promise<boolean> {
    const { self } = this.local;
    const { servers } = this;
    const others = servers.current().slice(1);
    if (others.length === 0 || (await this.members.isUp(self))) return false;
    const lists = await Promise.allSettled(others.map((other) => this.members.list([other])));
    const known = lists.flatMap((list) => (list.status === 'fulfilled' ? list.value : []));
    return known.length > 0 && !known.some(({ address }) => address === self.address);
  }
}
