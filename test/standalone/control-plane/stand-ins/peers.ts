import { type Message } from '#raft';
import { type PeerHandler, type PeerTransport, type SnapshotMessage } from '#store';
import { decodeMessage, encodeMessage } from '../../../../libs/store/peers/message-codec';
import { runningProcess, sleep } from '../world/kernel';
import { type Connection, type Network } from '../world/network';

export const PEER_PORT = 2380;
const SNAPSHOT_TIMEOUT_MS = 30_000;

/** Runs in the receiver's process. */
type PeerCall = (handler: PeerHandler) => Promise<Buffer | void>;

/** The transport of the store member in the running process. Raft's messages are encoded, and arrive in order or never. */
export class SimulatedPeerTransport implements PeerTransport {
  private readonly process = runningProcess();
  private readonly lastArrivals = new Map<bigint, number>();
  private id = 0n;
  private urls = new Map<bigint, string>();
  private handler: PeerHandler | undefined;
  private stopListening: (() => void) | undefined;

  constructor(
    private readonly network: Network,
    private readonly members: Map<bigint, SimulatedPeerTransport>,
  ) {}

  async start({ memberId }: { memberId: bigint }, handler: PeerHandler): Promise<void> {
    this.id = memberId;
    this.handler = handler;
    this.members.set(memberId, this);
    this.process.cleanUps.add(() => this.members.delete(memberId));
    this.stopListening = this.network.listen(PEER_PORT, (connection: Connection<Buffer | void, PeerCall>) => {
      connection.onMessage = (call) => void call(handler).then((body) => connection.send(body), connection.close);
    });
  }

  setPeers: PeerTransport['setPeers'] = (peers) => {
    this.urls = new Map(peers.map(({ id, urls }) => [id, urls[0]!]));
  };

  send(messages: readonly Message[]): void {
    const { network, process } = this;
    for (const message of messages) {
      const receiver = this.members.get(message.to);
      if (receiver === undefined) {
        setTimeout(() => this.handler?.unreachable(message.to), 1);
        continue;
      }
      const delayMs = network.drawDelay(process, receiver.process);
      if (delayMs === Infinity || network.loses('raft message')) continue;
      const bytes = encodeMessage(message);
      const at = Math.max(this.lastArrivals.get(message.to) ?? 0, network.kernel.now + delayMs);
      this.lastArrivals.set(message.to, at);
      network.kernel.schedule(receiver.process, at, () => receiver.handler?.receive(decodeMessage(bytes)));
    }
  }

  async sendSnapshot(message: SnapshotMessage, body: AsyncIterable<Buffer>): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of body) chunks.push(Buffer.from(chunk));
    const { process: sender } = this;
    async function* arrive(): AsyncGenerator<Buffer> {
      for (const chunk of chunks) {
        await sleep(5);
        if (sender.state === 'dead') throw new Error('the connection broke');
        yield chunk;
      }
    }
    await this.call(this.urls.get(message.to)!, (peer) => peer.receiveSnapshot(message, arrive()), SNAPSHOT_TIMEOUT_MS);
    this.network.kernel.count('snapshot sent');
  }

  request(to: bigint, body: Buffer, timeoutMs: number): Promise<Buffer> {
    return this.call(this.urls.get(to)!, (peer) => peer.handle(this.id, body), timeoutMs);
  }

  discover(url: string, timeoutMs: number): Promise<Buffer> {
    return this.call(url, async (peer) => peer.describeCluster(), timeoutMs);
  }

  async close(): Promise<void> {
    this.handler = undefined;
    this.stopListening?.();
  }

  private async call(url: string, call: PeerCall, timeoutMs: number): Promise<Buffer> {
    return this.network.call(new URL(url).host, call, timeoutMs);
  }
}
