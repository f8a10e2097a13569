import { type Message, type SnapshotMetadata } from '#raft';
import { type Clock, type Timer } from '#machinery';
import { type Logger } from '#telemetry';
import { type FileSystem } from '../files';
import { type Identity } from '../file-header';
import { StoreError } from '../key-value-store';
import { clusterErrors } from '../membership/cluster-errors';
import { type ClusterDescription, decodeDescription, encodeDescription } from '../membership/member-codec';
import { type Member } from '../membership/membership';
import { adoptSnapshot, discardSnapshot, type ReceivedSnapshot, receiveSnapshot } from '../snapshot/received-snapshot';
import { loadSnapshot } from '../snapshot/load-snapshot';
import { snapshotSections, captureState } from '../snapshot/snapshot-sections';
import { type StateMachine } from '../state-machine';
import { type ClusterOptions } from './bootstrap';
import { type PeerHandler, type PeerTransport, type SnapshotMessage } from './peer-transport';
import { type Replicator } from './replicator';

/** A snapshot transfer without progress for this long is cancelled. */
const SNAPSHOT_STALL_MS = 60_000;
/** After this many election timeouts without a leader, a member asks the others whether it was removed. */
const ELECTIONS_WITHOUT_LEADER = 5;
/** A leader without peers sends no heartbeats. Its ticks only end requests that have timed out, so they are this much further apart. */
const LONE_TICK_FACTOR = 10;

export interface PeersOptions {
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly logger?: Logger;
  readonly files: FileSystem;
  readonly snapshotDirectory: string;
  readonly identity: Identity;
  readonly machine: StateMachine;
  readonly replicator: () => Replicator;
  readonly tickMs: number;
  /** The members found by `discoverCluster`, used until the log has a membership. */
  readonly discovered: readonly Member[];
  /** Where a member is also tried if the log has another URL. If most members have moved, no majority could update the log otherwise. */
  readonly configured: ClusterOptions['initialCluster'];
  /** Pauses compaction while the captured state is in use; returns the function that resumes it. */
  readonly hold: () => () => void;
  readonly handle: (body: Buffer) => Promise<Buffer>;
  /** Called when another member's snapshot has replaced the state. */
  readonly onAdopted: (snapshot: ReceivedSnapshot) => void;
}

/**
 * Connects this member's replicator with the other members: messages and snapshots in both directions, and Raft's
 * ticks.
 */
export class Peers implements PeerHandler {
  private timer: Timer | undefined;
  private hasPeers = true;
  private isStopped = false;
  private isReceiving = false;
  private received: ReceivedSnapshot | undefined;
  private leaderlessSince: number | undefined;
  private isAsking = false;
  /** Functions that cancel the snapshot transfers in progress. */
  private readonly sending = new Set<() => void>();
  private readonly membersAtStart: ReadonlyMap<bigint, Member>;

  constructor(private readonly options: PeersOptions) {
    this.membersAtStart = new Map(options.machine.membership.members);
  }

  async start(): Promise<void> {
    const { transport, identity } = this.options;
    await transport.start(identity, this);
    this.update();
    this.schedule();
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    this.timer?.cancel();
    for (const cancelTransfer of [...this.sending]) cancelTransfer();
    await this.options.transport.close();
  }

  /** Passes the current membership to the transport. */
  update(): void {
    const { machine, identity, discovered, transport } = this.options;
    const { members } = machine.membership;
    const isKnown = members.has(identity.memberId);
    const all = new Map(members);
    // A new member replays a history in which the others may have had other URLs.
    if (!isKnown) for (const member of discovered) all.set(member.id, member);
    all.delete(identity.memberId);
    transport.setPeers([...all.values()].map((member) => ({ id: member.id, urls: this.urlsToTry(member) })));
    const isFirstPeer = !this.hasPeers && all.size > 0;
    this.hasPeers = all.size > 0;
    if (isFirstPeer && !this.isStopped) this.schedule();
  }

  send(messages: readonly Message[]): void {
    const others: Message[] = [];
    for (const message of messages) {
      if (message.type === 'snapshot') void this.sendSnapshot(message);
      else others.push(message);
    }
    if (others.length > 0) this.options.transport.send(others);
  }

  receive(message: Message): void {
    const { identity, machine } = this.options;
    // Snapshot messages are only valid with their content, through `receiveSnapshot`.
    if (this.isStopped || message.to !== identity.memberId || message.type === 'snapshot') return;
    if (machine.membership.removed.has(message.from)) return;
    this.options.replicator().step(message);
  }

  async receiveSnapshot(message: SnapshotMessage, body: AsyncIterable<Buffer>): Promise<void> {
    const { files, snapshotDirectory, identity, machine } = this.options;
    const { index } = message.snapshot;
    if (this.isStopped || message.to !== identity.memberId) throw clusterErrors.memberNotFound();
    if (this.isReceiving) throw new StoreError('unavailable', 'another snapshot is being received');
    if (index <= machine.appliedIndex) throw new StoreError('unavailable', `entry ${index} has been applied already`);
    this.isReceiving = true;
    try {
      const received = await receiveSnapshot(files, snapshotDirectory, identity, index, body);
      this.received = received;
      const { confState } = received.membership;
      const replicator = this.options.replicator();
      replicator.step({ ...message, snapshot: { index, term: received.term, confState } });
      await replicator.nextRound();
      // `install` has taken the snapshot, unless Raft no longer needed it.
      if (this.received === received) await discardSnapshot(files, snapshotDirectory, index);
    } catch (error) {
      // While it receives snapshots a member writes nothing else that would reveal a failed disk.
      if (error instanceof StoreError && error.code === 'closed') this.options.replicator().fail(error);
      throw error;
    } finally {
      this.received = undefined;
      this.isReceiving = false;
    }
  }

  /** Called when the log has the mark of the received snapshot: replaces the state. */
  async install(snapshot: SnapshotMetadata): Promise<void> {
    const { files, snapshotDirectory, machine, logger, onAdopted } = this.options;
    const { received } = this;
    if (received?.index !== snapshot.index) throw new Error(`there is no received snapshot of entry ${snapshot.index}`);
    this.received = undefined;
    const file = await adoptSnapshot(files, snapshotDirectory, snapshot.index);
    machine.releaseKeyspace();
    machine.replaceWith((await loadSnapshot(files, file)).machine);
    logger?.info({ index: snapshot.index, bytes: received.bytes }, "installed another member's snapshot");
    onAdopted(received);
  }

  handle(_from: bigint, body: Buffer): Promise<Buffer> {
    return this.options.handle(body);
  }

  describeCluster(): Buffer {
    const { identity, machine } = this.options;
    return encodeDescription({ clusterId: identity.clusterId, membership: machine.membership });
  }

  unreachable(id: bigint): void {
    if (!this.isStopped) this.options.replicator().reportUnreachable(id);
  }

  private urlsToTry({ id, name, peerUrls }: Member): readonly string[] {
    // An update since the start is newer than the configuration.
    if (this.membersAtStart.get(id)?.peerUrls.join() !== peerUrls.join()) return peerUrls;
    const configured = this.options.configured.filter((one) => one.name === name).map(({ peerUrl }) => peerUrl);
    return [...new Set([...peerUrls, ...configured])];
  }

  private async sendSnapshot(message: SnapshotMessage): Promise<void> {
    const { transport, machine, identity, hold, logger } = this.options;
    const release = hold();
    const { to } = message;
    try {
      const captured = captureState(machine);
      const { confState } = machine.membership;
      const snapshot = { index: captured.index, term: captured.term, confState };
      // Use the receiver's member id, because the receiver stores the file as it is.
      const sections = snapshotSections({ clusterId: identity.clusterId, memberId: to }, captured);
      logger?.info({ to: String(to), index: captured.index }, 'sending a snapshot');
      await this.unlessStalled((onProgress) =>
        transport.sendSnapshot({ ...message, snapshot }, slices(sections, onProgress)),
      );
      if (!this.isStopped) this.options.replicator().reportSnapshot(to, 'finished');
    } catch (err) {
      logger?.warn({ err, to: String(to) }, 'failed to send a snapshot');
      if (!this.isStopped) this.options.replicator().reportSnapshot(to, 'failed');
    } finally {
      release();
    }
  }

  /**
   * Cancels a transfer without progress. Otherwise the leader would wait for its result forever and send the follower
   * nothing else.
   */
  private async unlessStalled(send: (onProgress: () => void) => Promise<void>): Promise<void> {
    let timer: Timer | undefined;
    let cancelTransfer = (): void => undefined;
    const stalled = new Promise<never>((_resolve, reject) => {
      cancelTransfer = () => reject(new Error('the snapshot transfer stalled or was cancelled'));
    });
    const onProgress = (): void => {
      timer?.cancel();
      if (this.sending.has(cancelTransfer)) timer = this.options.clock.setTimer(SNAPSHOT_STALL_MS, cancelTransfer);
    };
    this.sending.add(cancelTransfer);
    onProgress();
    try {
      await Promise.race([send(onProgress), stalled]);
    } finally {
      timer?.cancel();
      this.sending.delete(cancelTransfer);
    }
  }

  private schedule(ticks = 1): void {
    this.timer?.cancel();
    this.timer = this.options.clock.setTimer(ticks * this.options.tickMs, () => {
      if (this.isStopped) return;
      this.options.replicator().tick();
      this.checkMembership();
      this.schedule(this.hasPeers || this.options.replicator().leader === 0n ? 1 : LONE_TICK_FACTOR);
    });
  }

  /** A member removed while it was offline receives no messages, so it must ask whether it was removed. */
  private checkMembership(): void {
    const { clock, machine, discovered, identity } = this.options;
    const replicator = this.options.replicator();
    const now = clock.monotonic();
    if (replicator.leader !== 0n || replicator.failure !== undefined) this.leaderlessSince = undefined;
    else this.leaderlessSince ??= now;
    if (this.leaderlessSince === undefined || this.isAsking) return;
    if (now - this.leaderlessSince < ELECTIONS_WITHOUT_LEADER * replicator.electionMs) return;
    this.leaderlessSince = now;
    this.isAsking = true;
    const members = machine.membership.isEmpty ? discovered : machine.membership.list();
    const urls = members.filter(({ id }) => id !== identity.memberId).flatMap(({ peerUrls }) => peerUrls);
    void this.ask(urls).finally(() => {
      this.isAsking = false;
    });
  }

  private async ask(urls: readonly string[]): Promise<void> {
    const replicator = this.options.replicator();
    for (const url of urls) {
      const description = await this.describe(url, replicator.electionMs);
      if (this.isStopped) return;
      if (description?.clusterId !== this.options.identity.clusterId) continue;
      if (!description.membership.removed.has(this.options.identity.memberId)) continue;
      return replicator.onFailure(clusterErrors.removed());
    }
  }

  private async describe(url: string, timeoutMs: number): Promise<ClusterDescription | undefined> {
    try {
      return decodeDescription(await this.options.transport.discover(url, timeoutMs));
    } catch {
      // Unreachable, or not a member of this cluster: ask the next one.
      return undefined;
    }
  }
}

/** Copies each section, because its buffer is reused, and yields to the event loop between sections. */
async function* slices(sections: Iterable<Buffer>, onProgress: () => void): AsyncGenerator<Buffer> {
  for (const section of sections) {
    onProgress();
    yield Buffer.from(section);
    await new Promise((resolve) => setImmediate(resolve));
  }
}
