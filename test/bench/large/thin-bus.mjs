// A minimal NATS client, of which one process can run thousands. It has the methods of `Bus` that an agent uses.
import { once } from 'node:events';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import tls from 'node:tls';
import { load } from './product.mjs';

const { BusError, inboxPrefix } = load('libs/bus');
const { authenticator } = load('libs/bus/src/nats-authenticator');
const { Semaphore } = load('libs/machinery');

const RECONNECT_MS = 250;
const CONNECT_MS = 10_000;
/** The handshakes share a thread. Without a limit, each would take so long that the broker gave it up. */
const handshakes = new Semaphore(32);
/** TLS sessions by broker. They shorten the set-up; a reconnect makes a full handshake, as a real agent does. */
const sessions = new Map();
/** Shared streams bring the same payloads to all connections. */
const parsed = new Map();

function parsePayload(text) {
  if (parsed.size > 200) parsed.clear();
  if (!parsed.has(text)) parsed.set(text, JSON.parse(Buffer.from(text, 'latin1').toString()));
  return parsed.get(text);
}

export class ThinBus {
  #options;
  #inbox;
  /** Undefined while disconnected. */
  #socket;
  #subscriptions = new Map();
  #requests = new Map();
  #lastId = 0;
  #wasConnected = false;

  /** @param options `{ user, servers, secureContext, credentials, count(name, amount) }` */
  constructor(options) {
    this.#options = options;
    this.#inbox = `${inboxPrefix(options.user)}.thin`;
    this.subscribe(`${this.#inbox}.*`, (message) => this.#requests.get(message.subject)?.(message));
  }

  get isConnected() {
    return this.#socket !== undefined;
  }

  /** Tries random brokers until one accepts. */
  async connect() {
    const { servers, count } = this.#options;
    for (;;) {
      try {
        return await handshakes.run(() => this.#open(new URL(servers[Math.floor(Math.random() * servers.length)])));
      } catch (error) {
        count(`connecting failed: ${error.code ?? error.message}`);
        await sleep(RECONNECT_MS * (1 + Math.random() / 2));
      }
    }
  }

  subscribe(subject, handler, { onGap } = {}) {
    const id = String(++this.#lastId);
    this.#subscriptions.set(id, { subject, handler, onGap });
    this.#send(`SUB ${subject} ${id}\r\n`);
  }

  publish(subject, payload, reply = '') {
    const text = JSON.stringify(payload);
    this.#send(`PUB ${subject} ${reply} ${Buffer.byteLength(text)}\r\n${text}\r\n`);
  }

  request(subject, body, { deadlineMs }) {
    return new Promise((resolve, reject) => {
      if (!this.isConnected) throw new BusError('disconnected', 'not connected to NATS');
      const reply = `${this.#inbox}.${++this.#lastId}`;
      const finish = ({ payload, errorCode }) => {
        clearTimeout(timer);
        this.#requests.delete(reply);
        if (errorCode === undefined) resolve(payload);
        else reject(new BusError(errorCode, errorCode));
      };
      const timer = setTimeout(finish, deadlineMs, { errorCode: 'timeout' });
      this.#requests.set(reply, finish);
      this.publish(subject, body, reply);
    });
  }

  #send(text) {
    if (!this.isConnected) return;
    this.#options.count('bytes sent', text.length);
    this.#socket.write(text);
  }

  async #open({ hostname: host, port }) {
    const { user, secureContext, credentials, count } = this.#options;
    const signal = AbortSignal.timeout(CONNECT_MS);
    const onError = (error) => count(`socket error: ${error.code}`);
    let socket = net.connect({ host, port, noDelay: true }).on('error', onError);
    try {
      const [info] = await once(socket, 'data', { signal });
      const proof = authenticator(() => credentials)(JSON.parse(info.toString().slice('INFO '.length)).nonce);
      const session = this.#wasConnected ? undefined : sessions.get(host);
      socket = tls.connect({ socket, host, secureContext, session }).on('error', onError);
      if (!sessions.has(host)) socket.once('session', (ticket) => sessions.set(host, ticket));
      const hello = { ...proof, name: user, verbose: false, headers: true, no_responders: true };
      socket.write(`CONNECT ${JSON.stringify(hello)}\r\nPING\r\n`);
      const [response] = await once(socket, 'data', { signal });
      if (response.includes('-ERR')) throw new Error(response.toString().trim());
    } catch (error) {
      socket.destroy();
      throw error;
    }
    this.#adopt(socket);
  }

  #adopt(socket) {
    const { count } = this.#options;
    let rest = '';
    socket.on('data', (chunk) => {
      count('bytes received', chunk.length);
      rest = this.#receive(rest + chunk.toString('latin1'));
    });
    socket.once('close', () => {
      count('lost connections');
      this.#socket = undefined;
      for (const finish of this.#requests.values()) finish({ errorCode: 'timeout' });
      void this.connect();
    });
    this.#socket = socket;
    this.#wasConnected = true;
    this.#send([...this.#subscriptions].map(([id, { subject }]) => `SUB ${subject} ${id}\r\n`).join(''));
    for (const { onGap } of this.#subscriptions.values()) onGap?.();
  }

  /** @returns the incomplete end of the text */
  #receive(text) {
    for (let start = 0; ;) {
      const lineEnd = text.indexOf('\r\n', start);
      if (lineEnd < 0) return text.slice(start);
      const words = text.slice(start, lineEnd).split(' ');
      const [verb, subject, id] = words;
      let end = lineEnd;
      if (verb === 'MSG' || verb === 'HMSG') {
        end += 2 + Number(words.at(-1));
        if (end + 2 > text.length) return text.slice(start);
        const body = text.slice(lineEnd + 2, end);
        const { handler } = this.#subscriptions.get(id);
        this.#options.count('messages received');
        // Only errors have headers.
        if (verb === 'MSG') handler({ subject, payload: parsePayload(body) });
        else handler({ subject, errorCode: body.startsWith('NATS/1.0 503') ? 'no-responders' : 'remote' });
      } else if (verb === 'PING') this.#send('PONG\r\n');
      else if (verb === '-ERR') this.#options.count(words.join(' '));
      start = end + 2;
    }
  }
}
