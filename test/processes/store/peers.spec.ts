import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import { systemClock } from '#machinery';
import { issueCertificate, type KeyPair } from '#pki';
import { type Message } from '#raft';
import { createPeerTransport, type PeerHandler, type PeerTransport, type SnapshotMessage } from '#store';
import { Registry, silentLogger } from '#telemetry';
import { eventually } from '../../tools/eventually';
import { freePorts } from '../../tools/free-ports';
import { type Certificates, makeCertificates } from './certificates';

const CLUSTER = 77n;

/** Records what a member receives. */
class Listener implements PeerHandler {
  readonly received: Message[] = [];
  readonly unreachablePeers: bigint[] = [];
  snapshotBytes = 0;
  store: (chunk: Buffer) => Promise<void> = async () => undefined;

  receive(message: Message): void {
    this.received.push(message);
  }
  async receiveSnapshot(_message: SnapshotMessage, body: AsyncIterable<Buffer>): Promise<void> {
    for await (const chunk of body) {
      await this.store(chunk);
      this.snapshotBytes += chunk.length;
    }
  }
  async handle(from: bigint, body: Buffer): Promise<Buffer> {
    if (body.toString() === 'refuse') throw new Error('not now');
    if (body.toString() === 'never respond') return new Promise(() => undefined);
    return Buffer.from(`${from} said ${body.toString()}`);
  }
  describeCluster(): Buffer {
    return Buffer.from('a cluster');
  }
  unreachable(id: bigint): void {
    this.unreachablePeers.push(id);
  }
}

interface Member {
  readonly id: bigint;
  readonly url: string;
  readonly listener: Listener;
  readonly transport: PeerTransport;
  readonly metrics: Registry;
}

let certificates: Certificates;
let ports: number[];
const open: PeerTransport[] = [];

beforeAll(async () => {
  certificates = await makeCertificates();
});
beforeEach(async () => {
  ports = await freePorts(3);
});
afterEach(async () => {
  await Promise.all(open.splice(0).map((transport) => transport.close()));
});

async function peerPair(
  ca: KeyPair,
  commonName = 'peer',
): Promise<{ certificatePem: string; keyPem: string; caPem: string; allowedNames: string[] }> {
  const subject = { commonName, dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] };
  const pair = await issueCertificate(ca, { ...subject, usages: ['server', 'client'], days: 1 }, Date.now());
  return { ...pair, caPem: ca.certificatePem, allowedNames: ['peer'] };
}

async function member(
  id: number,
  clusterId = CLUSTER,
  ca = certificates.ca,
  commonName = 'peer',
  memberId = BigInt(id),
): Promise<Member> {
  const port = ports[id - 1]!;
  const metrics = new Registry();
  const transport = await createPeerTransport({
    listen: { host: '127.0.0.1', port },
    tls: await peerPair(ca, commonName),
    clock: systemClock,
    random: Math.random,
    logger: silentLogger(),
    metrics,
  });
  const listener = new Listener();
  await transport.start({ clusterId, memberId }, listener);
  open.push(transport);
  return { id: BigInt(id), url: `https://127.0.0.1:${port}`, listener, transport, metrics };
}

function connectPeers(...members: Member[]): void {
  for (const { id, transport } of members) {
    transport.setPeers(members.filter((peer) => peer.id !== id).map((peer) => ({ id: peer.id, urls: [peer.url] })));
  }
}

function heartbeat(from: Member, to: Member, commit: number): Message {
  return { type: 'heartbeat', from: from.id, to: to.id, term: 3, commit, context: 0n };
}

async function sendUntilReceived(from: Member, to: Member, commit: number): Promise<void> {
  await eventually(() => {
    from.transport.send([heartbeat(from, to, commit)]);
    expect(to.listener.received).toContainEqual(heartbeat(from, to, commit));
  }, 30_000);
}

describe('peer connections', () => {
  it('deliver every message once and in order', async () => {
    const [a, b] = [await member(1), await member(2)];
    connectPeers(a, b);
    const sent = Array.from({ length: 2_000 }, (_, commit) => heartbeat(a, b, commit));
    a.transport.send(sent.slice(0, 1_000));
    a.transport.send(sent.slice(1_000));
    await eventually(() => expect(b.listener.received).toHaveLength(2_000));
    expect(b.listener.received).toEqual(sent);
    expect(a.listener.unreachablePeers).toEqual([]);
  });

  it('report an unreachable peer, and reconnect when it returns', async () => {
    const [a, b] = [await member(1), await member(2)];
    connectPeers(a, b);
    await sendUntilReceived(a, b, 1);
    await b.transport.close();
    await eventually(() => {
      a.transport.send([heartbeat(a, b, 2)]);
      expect(a.listener.unreachablePeers).toContain(b.id);
    });
    const again = await member(2);
    await sendUntilReceived(a, again, 3);
  });

  it('use the new address of a peer, and reject requests to a removed peer', async () => {
    const [a, b, c] = [await member(1), await member(2), await member(3)];
    connectPeers(a, b);
    await sendUntilReceived(a, b, 1);
    // The address of another member, which rejects messages for this one.
    a.transport.setPeers([{ id: b.id, urls: [c.url] }]);
    await eventually(() => {
      a.transport.send([heartbeat(a, b, 2)]);
      expect(a.listener.unreachablePeers).toContain(b.id);
    });
    expect(c.listener.received).toEqual([]);
    a.transport.setPeers([{ id: b.id, urls: [c.url, b.url] }]);
    await sendUntilReceived(a, b, 3);
    a.transport.setPeers([]);
    await expect(a.transport.request(b.id, Buffer.from('hello'), 1_000)).rejects.toThrow('is not a peer');
  });

  it('reconnect if the first connection never completes its handshake', async () => {
    // Simulates a machine that loses power during the handshake.
    const silentServer = net.createServer((socket) => socket.on('error', () => undefined));
    silentServer.listen(ports[1], '127.0.0.1');
    await once(silentServer, 'listening');
    const a = await member(1);
    a.transport.setPeers([{ id: 2n, urls: [`https://127.0.0.1:${ports[1]}`] }]);
    const connected = once(silentServer, 'connection') as Promise<[net.Socket]>;
    a.transport.send([{ type: 'heartbeat', from: 1n, to: 2n, term: 3, commit: 1, context: 0n }]);
    const [socket] = await connected;
    silentServer.close();
    try {
      await sendUntilReceived(a, await member(2), 2);
    } finally {
      socket.destroy();
    }
  });

  it('measure sent and received bytes and round-trip times', async () => {
    const [a, b] = [await member(1), await member(2)];
    connectPeers(a, b);
    await sendUntilReceived(a, b, 1);
    await eventually(async () => {
      const metrics = await a.metrics.metrics();
      expect(metrics).toContain('etcd_network_active_peers{Local="1",Remote="2"} 1');
      expect(metrics).toMatch(/etcd_network_peer_sent_bytes_total\{To="2"\} [1-9]/);
      expect(metrics).toMatch(/etcd_network_peer_round_trip_time_seconds_count\{To="2"\} [1-9]/);
      expect(await b.metrics.metrics()).toMatch(/etcd_network_peer_received_bytes_total\{From="1"\} [1-9]/);
    });
    await b.transport.close();
    await eventually(async () => {
      a.transport.send([heartbeat(a, b, 2)]);
      const metrics = await a.metrics.metrics();
      expect(metrics).toContain('etcd_network_active_peers{Local="1",Remote="2"} 0');
      expect(metrics).toContain('etcd_network_disconnected_peers_total{Local="1",Remote="2"} 1');
      expect(metrics).toMatch(/etcd_network_peer_sent_failures_total\{To="2"\} [1-9]/);
    });
  });

  it('carry requests and responses', async () => {
    const [a, b] = [await member(1), await member(2)];
    connectPeers(a, b);
    expect((await a.transport.request(b.id, Buffer.from('hello'), 5_000)).toString()).toBe('1 said hello');
    await expect(a.transport.request(b.id, Buffer.from('refuse'), 5_000)).rejects.toThrow('not now');
    await expect(a.transport.request(b.id, Buffer.from('never respond'), 100)).rejects.toMatchObject({
      code: 'unavailable',
    });
    expect((await a.transport.discover(b.url, 5_000)).toString()).toBe('a cluster');
  });
});

describe('a snapshot', () => {
  const message = (from: Member, to: Member): SnapshotMessage => ({
    type: 'snapshot',
    from: from.id,
    to: to.id,
    term: 2,
    snapshot: {
      index: 9,
      term: 2,
      confState: { voters: [1n, 2n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false },
    },
  });

  it('is sent at the speed of the receiver, and resolves when it is stored', async () => {
    const [a, b] = [await member(1), await member(2)];
    connectPeers(a, b);
    let made = 0;
    async function* body(): AsyncGenerator<Buffer> {
      for (; made < 100; made++) yield Buffer.alloc(512 * 1024);
    }
    let release: () => void = () => undefined;
    const gate = new Promise<void>((resolve) => (release = resolve));
    b.listener.store = () => gate;
    const sent = a.transport.sendSnapshot(message(a, b), body());
    // The sender pauses when flow-control windows and socket buffers are full.
    let before = -1;
    await eventually(() => {
      const now = made;
      expect(now === before ? now : (before = now) - 1).toBe(before);
      expect(made).toBeGreaterThan(0);
    });
    expect(made).toBeLessThan(100);
    release();
    await sent;
    expect(b.listener.snapshotBytes).toBe(100 * 512 * 1024);
  });

  it('fails if it cannot be stored or read, or if the connection ends', async () => {
    const [a, b] = [await member(1), await member(2)];
    connectPeers(a, b);
    let isReturned = false;
    async function* endless(): AsyncGenerator<Buffer> {
      try {
        for (;;) yield Buffer.alloc(64 * 1024);
      } finally {
        isReturned = true;
      }
    }
    b.listener.store = () => Promise.reject(new Error('no room'));
    await expect(a.transport.sendSnapshot(message(a, b), endless())).rejects.toThrow('no room');
    expect(isReturned).toBe(true);

    b.listener.store = async () => undefined;
    async function* broken(): AsyncGenerator<Buffer> {
      yield Buffer.alloc(10);
      throw new Error('a read error');
    }
    await expect(a.transport.sendSnapshot(message(a, b), broken())).rejects.toThrow('a read error');

    const sent = a.transport.sendSnapshot(message(a, b), endless());
    // oxlint-disable-next-line jest/valid-expect -- awaited below, after the cause of the rejection
    const failed = expect(sent).rejects.toThrow(/socket hang up|ECONNRESET|EPIPE/);
    await eventually(() => expect(b.listener.snapshotBytes).toBeGreaterThan(64 * 1024));
    await b.transport.close();
    await failed;
  });
});

describe('peer authentication', () => {
  it('rejects a member of another cluster', async () => {
    const [a, b] = [await member(1, 78n), await member(2)];
    connectPeers(a, b);
    await eventually(() => {
      a.transport.send([heartbeat(a, b, 1)]);
      expect(a.listener.unreachablePeers).toContain(b.id);
    });
    await expect(a.transport.request(b.id, Buffer.from('hello'), 5_000)).rejects.toThrow('cluster ID mismatch');
    expect(b.listener.received).toEqual([]);
  });

  it('rejects a member with the same ID', async () => {
    const [copy, original] = [await member(1, CLUSTER, certificates.ca, 'peer', 2n), await member(2)];
    copy.transport.setPeers([{ id: original.id, urls: [original.url] }]);
    const refusal = 'the caller has the ID of the member it calls';
    await expect(copy.transport.request(original.id, Buffer.from('hello'), 5_000)).rejects.toThrow(refusal);
    expect(original.listener.received).toEqual([]);
  });

  it('rejects a certificate of another CA', async () => {
    const { ca } = await makeCertificates();
    const [a, b] = [await member(1, CLUSTER, ca), await member(2)];
    connectPeers(a, b);
    await expect(a.transport.request(b.id, Buffer.from('hello'), 5_000)).rejects.toThrow('self-signed certificate');
    await expect(a.transport.discover(b.url, 5_000)).rejects.toThrow('self-signed certificate');
    expect(b.listener.received).toEqual([]);
  });

  it('rejects a certificate without an allowed common name', async () => {
    const [a, b] = [await member(1, CLUSTER, certificates.ca, 'gateway'), await member(2)];
    connectPeers(a, b);
    const refusal = 'gateway is not a member of the store';
    await expect(a.transport.request(b.id, Buffer.from('hello'), 5_000)).rejects.toThrow(refusal);
    await expect(a.transport.discover(b.url, 5_000)).rejects.toThrow(refusal);
    a.transport.send([heartbeat(a, b, 1)]);
    await eventually(() => expect(a.listener.unreachablePeers).toContain(b.id));
    expect(b.listener.received).toEqual([]);
  });

  it('survives garbage on the port', async () => {
    const [a, b] = [await member(1), await member(2)];
    connectPeers(a, b);
    for (let attempt = 0; attempt < 20; attempt++) {
      const socket = net.connect(ports[1]!, '127.0.0.1');
      socket.on('error', () => undefined);
      await once(socket, 'connect');
      socket.resume().end(randomBytes(1_000));
      await once(socket, 'close');
    }
    await sendUntilReceived(a, b, 1);
  });

  it('requires certificates on non-loopback addresses', async () => {
    const options = { clock: systemClock, random: Math.random, logger: silentLogger() };
    const transport = await createPeerTransport({ ...options, listen: { host: '0.0.0.0', port: 0 } });
    await expect(transport.start({ clusterId: CLUSTER, memberId: 1n }, new Listener())).rejects.toThrow('certificates');
  });
});
