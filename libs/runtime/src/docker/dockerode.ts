import http from 'node:http';
import { createRequire, Module } from 'node:module';
import { text } from 'node:stream/consumers';
import { type Readable } from 'node:stream';
import { inspect } from 'node:util';
import type Dockerode from 'dockerode';

type Callback = (error: Error | null, result: unknown) => void;

/** The method of docker-modem that sends all requests. */
interface Modem {
  dial(options: { readonly isStream?: boolean }, callback: Callback): void;
}

interface Options extends Dockerode.DockerOptions {
  readonly socketPath: string;
  readonly agent: http.Agent;
}

/** A dockerode client for the engine behind a Unix socket. */
export interface Client {
  readonly docker: Dockerode;
  /** Ends idle connections. */
  close(): void;
}

/** Loads dockerode on the first call, which takes a tenth of a second. Call it only when an engine responds. */
export async function connectDockerode(socketPath: string, apiVersion: string): Promise<Client> {
  const agent = new EngineAgent({ keepAlive: true, maxFreeSockets: 16 });
  const docker = await createClient({ socketPath, agent, protocol: 'http', version: `v${apiVersion}` });
  readResponsesAsStreams(docker.modem);
  return { docker, close: () => agent.destroy() };
}

/**
 * docker-modem formats all request options for its debug output, whether that is on or not. An agent's sockets would make this
 * expensive.
 */
class EngineAgent extends http.Agent {
  [inspect.custom](): string {
    return 'EngineAgent';
  }
}

async function createClient(options: Options): Promise<Dockerode> {
  loadOnFirstCall('dockerode', './session');
  loadOnFirstCall('docker-modem', './ssh');
  const { default: Docker } = await import('dockerode');
  const { DOCKER_HOST: host } = process.env;
  // The constructor evaluates DOCKER_HOST, and fails on an invalid one, even if it is given a socket.
  process.env['DOCKER_HOST'] = `unix://${options.socketPath}`;
  try {
    return new Docker(options);
  } finally {
    if (host === undefined) delete process.env['DOCKER_HOST'];
    else process.env['DOCKER_HOST'] = host;
  }
}

type AnyFunction = (...args: unknown[]) => unknown;

/**
 * Replaces a module whose only export is a function by one that loads it when the function is called. `session` brings gRPC for
 * BuildKit, and `ssh` a client for remote engines: together they take half of dockerode's memory and loading time, and are not
 * used here.
 */
function loadOnFirstCall(packageName: string, moduleName: string): void {
  const load = createRequire(resolveFromDockerode(packageName));
  const file = resolveIfPresent(load, moduleName);
  if (file === undefined || require.cache[file] !== undefined) return;
  const standIn = new Module(file);
  standIn.exports = (...args: unknown[]): unknown => {
    delete require.cache[file];
    return (load(file) as AnyFunction)(...args);
  };
  require.cache[file] = standIn;
}

/** Undefined in a version that has moved the module: it is then loaded with the rest. */
function resolveIfPresent(load: NodeJS.Require, moduleName: string): string | undefined {
  try {
    return load.resolve(moduleName);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND') return undefined;
    throw error;
  }
}

function resolveFromDockerode(packageName: string): string {
  const dockerode = require.resolve('dockerode');
  return packageName === 'dockerode' ? dockerode : createRequire(dockerode).resolve(packageName);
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
