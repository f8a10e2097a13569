import http from 'node:http';
import { text } from 'node:stream/consumers';
import { type Duplex, type Readable } from 'node:stream';
import { inspect } from 'node:util';
import type Dockerode from 'dockerode';
import { dialEngine, type EngineAddress } from './engine-address';

type Callback = (error: Error | null, result: unknown) => void;

/** The method of docker-modem that sends all requests. */
interface Modem {
  dial(options: { readonly isStream?: boolean }, callback: Callback): void;
}

interface Options extends Dockerode.DockerOptions {
  readonly socketPath: string;
  readonly agent: http.Agent;
}

export interface Client {
  readonly docker: Dockerode;
  /** A POST without a body, whose connection becomes a stream. dockerode always sends one, which Podman passes on as input. */
  upgrade(path: string): Promise<Duplex>;
  /** Ends idle connections. */
  close(): void;
}

/** Loads dockerode on the first call. Call it only when an engine responds. */
export async function connectDockerode(address: EngineAddress, apiVersion: string): Promise<Client> {
  const agent = new EngineAgent(address);
  // The agent dials, so the path is only a name.
  const docker = await createClient({ socketPath: '/engine', agent, protocol: 'http', version: `v${apiVersion}` });
  readResponsesAsStreams(docker.modem);
  return { docker, upgrade: (path) => upgrade(agent, `/v${apiVersion}${path}`), close: () => agent.destroy() };
}

function upgrade(agent: http.Agent, path: string): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const request = http.request({ agent, path, method: 'POST', headers: { connection: 'Upgrade', upgrade: 'tcp' } });
    request.once('upgrade', (_response, socket: Duplex, head: Buffer) => {
      socket.unshift(head);
      resolve(socket);
    });
    request.once('response', (response) => {
      const { statusCode } = response;
      text(response).then((body) => reject(Object.assign(new Error(body.trim()), { statusCode })), reject);
    });
    request.on('error', reject).end();
  });
}

class EngineAgent extends http.Agent {
  constructor(private readonly address: EngineAddress) {
    super({ keepAlive: true, maxFreeSockets: 16 });
  }

  override createConnection(): Duplex {
    return dialEngine(this.address);
  }

  /** docker-modem formats all request options for its debug output, whether that is on or not. Sockets would make this expensive. */
  [inspect.custom](): string {
    return 'EngineAgent';
  }
}

async function createClient(options: Options): Promise<Dockerode> {
  const { default: Docker } = await import('dockerode');
  const { env } = process;
  // The constructor evaluates DOCKER_HOST and DOCKER_CERT_PATH, and fails on invalid ones, even if it is given a socket.
  process.env = {};
  try {
    return new Docker(options);
  } finally {
    process.env = env;
  }
}

/**
 * docker-modem never calls back when the connection breaks in the middle of a response that it collects itself, as happens when
 * the engine is killed. A response that is read as a stream fails with the connection's error.
 */
function readResponsesAsStreams(modem: Modem): void {
  const dial = modem.dial.bind(modem);
  modem.dial = (options, callback) => {
    if (options.isStream === true) return dial(options, callback);
    dial({ ...options, isStream: true }, (error, response) => {
      if (error !== null) return callback(error, null);
      readBody(response as Readable).then(
        (body) => callback(null, body),
        (reason: Error) => callback(reason, null),
      );
    });
  };
}

async function readBody(response: Readable): Promise<object | null> {
  const body = await text(response);
  return body.startsWith('{') || body.startsWith('[') ? (JSON.parse(body) as object) : null;
}
