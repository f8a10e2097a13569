import { EventEmitter } from 'node:events';
import { type BusPermissions } from '#pki';
import { SubjectTable } from '../../../../libs/bus/src/subjects';
import { runningProcess } from '../world/kernel';
import { type Connection, type Network } from '../world/network';

export const NATS_PORT = 4222;
const INFO = { version: '2.10.0', proto: 1, headers: true, max_payload: 4 << 20 };
/** As in the configuration that servers give to `nats-server`. */
const [PING_INTERVAL_MS, MAX_PINGS] = [2_000, 3];
const NO_RESPONDERS = 'NATS/1.0 503\r\n\r\n';

/** Bytes, as Latin-1. Each message consists of whole commands. */
type Wire = Connection<string, string>;

/** The part of `net.Socket` that the NATS client uses. */
export class NatsSocket extends EventEmitter {
  bytesRead = 0;
  destroyed = false;
  readonly writableLength = 0;

  constructor(private readonly wire: Wire) {
    super();
    wire.onClose = () => {
      const refusal = Object.assign(new Error('connection refused'), { code: 'ECONNREFUSED' });
      this.destroy(this.bytesRead === 0 ? refusal : undefined);
    };
    wire.onMessage = (text) => {
      this.bytesRead += text.length;
      if (text === '') this.emit('connect');
      else this.emit('data', Buffer.from(text, 'latin1'));
    };
  }

  write(bytes: Uint8Array, done?: () => void): void {
    if (bytes.length > 0) this.wire.send(Buffer.from(bytes).toString('latin1'));
    done?.();
  }

  destroy(error?: Error): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.wire.close();
    setImmediate(() => {
      if (error !== undefined && this.listenerCount('error') > 0) this.emit('error', error);
      this.emit('close');
    });
  }
}

interface Publication {
  readonly subject: string;
  readonly reply: string | undefined;
  /** The length of the headers at the start of `data`. */
  readonly headerBytes: number;
  readonly data: string;
}

interface Subscription {
  readonly queue: string | undefined;
  deliver(publication: Publication): void;
}

/** Stands in for `nats-server` in the running process. As on servers, API requests stay at their broker, and all else crosses the mesh. */
export class Broker {
  readonly subscriptions = new SubjectTable<Subscription>();
  private readonly process = runningProcess();
  private lastArrival = 0;

  constructor(
    readonly network: Network,
    private readonly mesh: Set<Broker>,
  ) {}

  start(): void {
    const { mesh, network } = this;
    mesh.add(this);
    this.process.cleanUps.add(() => mesh.delete(this));
    network.listen(NATS_PORT, (wire: Wire) => new Session(this, wire));
  }

  /** @returns whether the subject has a subscriber */
  publish(publication: Publication): boolean {
    const { subject } = publication;
    const { kernel } = this.network;
    let isWanted = this.deliver(publication);
    if (subject.startsWith('nestor.api.')) return isWanted;
    for (const other of this.mesh) {
      if (other === this || other.subscriptions.find(subject).length === 0) continue;
      const delayMs = this.network.drawDelay(this.process, other.process);
      if (delayMs === Infinity) continue;
      isWanted = true;
      this.lastArrival = Math.max(this.lastArrival, kernel.now + delayMs);
      kernel.schedule(other.process, this.lastArrival, () => other.deliver(publication));
    }
    return isWanted;
  }

  private deliver(publication: Publication): boolean {
    const found = this.subscriptions.find(publication.subject);
    const kind = publication.subject.startsWith('_INBOX') ? 'API response' : 'bus event';
    for (const queue of new Set(found.map((one) => one.queue))) {
      const members = found.filter((one) => one.queue === queue);
      if (queue !== undefined) this.process.random.one(members).deliver(publication);
      else for (const member of members) if (!this.network.loses(kind)) member.deliver(publication);
    }
    return found.length > 0;
  }
}

/** The broker's side of NATS' client protocol. */
class Session {
  /** By subscription ID. */
  private readonly removers = new Map<string, () => void>();
  private readonly allowed = { publish: new SubjectTable<true>(), subscribe: new SubjectTable<true>() };
  private readonly pinging = setInterval(() => this.ping(), PING_INTERVAL_MS);
  private silentIntervals = 0;
  private readonly output: string[] = [];
  private name = '';
  private mayRespond = false;

  constructor(
    private readonly broker: Broker,
    private readonly wire: Wire,
  ) {
    wire.onMessage = (text) => this.read(text);
    wire.onClose = () => this.close();
    // The empty message completes TCP's handshake.
    wire.send('');
    wire.send(`INFO ${JSON.stringify(INFO)}\r\n`);
  }

  private read(text: string): void {
    this.silentIntervals = 0;
    let position = 0;
    while (position < text.length) {
      const end = text.indexOf('\r\n', position);
      const [command = '', ...args] = text.slice(position, end).split(' ');
      position = end + 2;
      if (command !== 'PUB' && command !== 'HPUB') {
        this.execute(command, args);
        continue;
      }
      const data = text.slice(position, position + Number(args.pop()));
      const headerBytes = command === 'HPUB' ? Number(args.pop()) : 0;
      position += data.length + 2;
      this.publish({ subject: args[0]!, reply: args[1], headerBytes, data });
    }
  }

  private execute(command: string, args: string[]): void {
    if (command === 'PING') this.write('PONG\r\n');
    else if (command === 'CONNECT') this.authenticate(args.join(' '));
    else if (command === 'SUB') this.subscribe(args[0]!, args.length === 3 ? args[1] : undefined, args.at(-1)!);
    else if (command === 'UNSUB' && args.length === 1) this.removers.get(args[0]!)?.();
    else if (command !== 'PONG') throw new Error(`the simulated broker does not know ${command} ${args.join(' ')}`);
  }

  /** A token is the JSON of the permissions that a gateway has granted. */
  private authenticate(options: string): void {
    const { name, jwt } = JSON.parse(options) as { name: string; jwt: string };
    this.name = name;
    const { publish, subscribe, respondsWithinMs } = JSON.parse(jwt) as BusPermissions;
    for (const pattern of publish) this.allowed.publish.add(pattern, true);
    for (const pattern of subscribe) this.allowed.subscribe.add(pattern.split(' ')[0]!, true);
    this.mayRespond = respondsWithinMs !== undefined;
  }

  private authorize(verb: 'publish' | 'subscribe', subject: string): void {
    if (this.allowed[verb].find(subject).length === 0)
      this.broker.network.kernel.fail('bus-permissions', `${this.name} may not ${verb} to ${subject}`);
  }

  private subscribe(pattern: string, queue: string | undefined, id: string): void {
    if (this.removers.has(id)) return;
    this.authorize('subscribe', pattern);
    const deliver = ({ subject, reply, headerBytes, data }: Publication): void => {
      const route = reply === undefined ? `${subject} ${id}` : `${subject} ${id} ${reply}`;
      const head = headerBytes === 0 ? `MSG ${route}` : `HMSG ${route} ${headerBytes}`;
      this.write(`${head} ${data.length}\r\n${data}\r\n`);
    };
    this.removers.set(id, this.broker.subscriptions.add(pattern, { queue, deliver }));
  }

  private publish(publication: Publication): void {
    const { subject, reply } = publication;
    if (!(this.mayRespond && subject.startsWith('_INBOX'))) this.authorize('publish', subject);
    if (this.broker.publish(publication) || reply === undefined) return;
    this.broker.publish({ subject: reply, reply: undefined, headerBytes: NO_RESPONDERS.length, data: NO_RESPONDERS });
  }

  private write(text: string): void {
    if (this.output.length === 0) setImmediate(() => this.wire.send(this.output.splice(0).join('')));
    this.output.push(text);
  }

  private ping(): void {
    this.silentIntervals++;
    if (this.silentIntervals > MAX_PINGS + 1) this.close();
    else if (this.silentIntervals > 1) this.write('PING\r\n');
  }

  private close(): void {
    clearInterval(this.pinging);
    for (const remove of this.removers.values()) remove();
    this.wire.close();
  }
}
