import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import net from 'node:net';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import tls from 'node:tls';
import { errorMessage } from '#machinery';
import { RuntimeError } from '../container-runtime';

/** How to reach a Docker or Podman engine. */
export interface EngineAddress {
  /** As in `DOCKER_HOST`: `unix://`, `npipe://`, `tcp://` or `ssh://`. */
  readonly host: string;
  /** `directory` may have `ca.pem`, `cert.pem` and `key.pem`. */
  readonly tls?: { readonly directory: string; readonly verifies: boolean };
}

const defaultSocket = '/var/run/docker.sock';

/** The local Docker socket: `DOCKER_HOST` if it is a `unix://` address, else /var/run/docker.sock. Ignores Docker contexts. */
export function engineOfHost({ DOCKER_HOST: host = '' }: NodeJS.ProcessEnv = process.env): EngineAddress {
  return { host: host.startsWith('unix://') ? host : `unix://${defaultSocket}` };
}

/**
 * The engine that the `docker` command would use. If nothing selects one and Docker's socket is missing, the socket of a rootless
 * engine or of Podman.
 * @throws RuntimeError `invalid-argument` if the variables or the context are invalid
 */
export function engineOfUser(env: NodeJS.ProcessEnv = process.env): EngineAddress {
  const configDirectory = env['DOCKER_CONFIG'] || join(env['HOME'] || homedir(), '.docker');
  const host = env['DOCKER_HOST'];
  if (host) {
    const verifies = Boolean(env['DOCKER_TLS_VERIFY']);
    const directory = env['DOCKER_CERT_PATH'] || configDirectory;
    const usesTls = verifies || Boolean(env['DOCKER_TLS']);
    return { host: checkedHost(host, 'DOCKER_HOST'), ...(usesTls ? { tls: { directory, verifies } } : {}) };
  }
  const context =
    env['DOCKER_CONTEXT'] ||
    readJson<{ currentContext?: string }>(join(configDirectory, 'config.json'))?.currentContext;
  if (context && context !== 'default') return engineOfContext(context, join(configDirectory, 'contexts'));
  if (process.platform === 'win32') return { host: 'npipe:////./pipe/docker_engine' };
  const runtime = env['XDG_RUNTIME_DIR'];
  const sockets = [
    defaultSocket,
    ...(runtime ? [join(runtime, 'docker.sock'), join(runtime, 'podman/podman.sock')] : []),
    ...(process.getuid?.() === 0 ? ['/run/podman/podman.sock'] : []),
    join(tmpdir(), 'podman/podman-machine-default-api.sock'),
  ];
  return { host: `unix://${sockets.find((socket) => existsSync(socket)) ?? defaultSocket}` };
}

interface ContextMetadata {
  readonly Endpoints?: { readonly docker?: { readonly Host?: string; readonly SkipTLSVerify?: boolean } };
}

function engineOfContext(name: string, contexts: string): EngineAddress {
  const id = createHash('sha256').update(name).digest('hex');
  const { Host, SkipTLSVerify = false } =
    readJson<ContextMetadata>(join(contexts, 'meta', id, 'meta.json'))?.Endpoints?.docker ?? {};
  if (Host === undefined) {
    throw new RuntimeError('invalid-argument', `the Docker context "${name}" does not exist; see docker context ls`);
  }
  const directory = join(contexts, 'tls', id, 'docker');
  const usesTls = SkipTLSVerify || existsSync(directory);
  return {
    host: checkedHost(Host, `the Docker context "${name}"`),
    ...(usesTls ? { tls: { directory, verifies: !SkipTLSVerify } } : {}),
  };
}

function checkedHost(text: string, source: string): string {
  const host = text.includes('://') ? text : `tcp://${text}`;
  if (/^(unix|npipe):\/\/./.test(host) || (/^(tcp|ssh):\/\/[^/]/.test(host) && URL.canParse(host))) return host;
  throw new RuntimeError(
    'invalid-argument',
    `${source} has the address "${text}", which is not of the form unix://PATH, npipe://PATH, tcp://HOST:PORT or ssh://USER@HOST`,
  );
}

/** Undefined if the file does not exist. */
function readJson<T>(file: string): T | undefined {
  if (!existsSync(file)) return undefined;
  try {
    return JSON.parse(readFileSync(file, 'utf8').trim() || '{}') as T;
  } catch (error) {
    // The message of a syntax error quotes the file, which has passwords.
    const reason = error instanceof SyntaxError ? 'it is not valid JSON' : errorMessage(error);
    throw new RuntimeError('invalid-argument', `cannot read ${file}: ${reason}`);
  }
}

/** Opens a connection. A failure to connect is an `error` event. */
export function dialEngine({ host, tls: secure }: EngineAddress): Duplex {
  const [, scheme, path = ''] = /^(\w+):\/\/(.*)$/s.exec(host) ?? [];
  if (scheme === 'unix') return net.connect({ path });
  if (scheme === 'npipe') return net.connect({ path: path.replaceAll('/', '\\') });
  const url = new URL(host);
  const hostname = url.hostname.replace(/^\[|]$/g, '');
  if (scheme === 'ssh') return dialSsh(url, hostname);
  const target = { host: hostname, port: Number(url.port || (secure ? 2376 : 2375)) };
  if (secure === undefined) return net.connect({ ...target, noDelay: true, keepAlive: true });
  const [ca, cert, key] = ['ca', 'cert', 'key']
    .map((name) => join(secure.directory, `${name}.pem`))
    .map((file) => (existsSync(file) ? readFileSync(file) : undefined));
  return tls.connect({ ...target, ca, cert, key, rejectUnauthorized: secure.verifies }).setNoDelay();
}

/** Runs ssh as the `docker` command does, so that the user's keys and ssh_config apply. */
function dialSsh({ username, port, pathname }: URL, hostname: string): Duplex {
  const socket = decodeURIComponent(pathname).replace(/^\/$/, '');
  const args = [
    ...(username === '' ? [] : ['-l', decodeURIComponent(username)]),
    ...(port === '' ? [] : ['-p', port]),
    ...['-o', 'ConnectTimeout=30', '-T', '--', hostname, 'docker'],
    // ssh passes the words to a shell.
    ...(socket === '' ? [] : ['--host', `'unix://${socket.replaceAll("'", "'\\''")}'`]),
    ...['system', 'dial-stdio'],
  ];
  const child = spawn('ssh', args, { stdio: 'pipe', windowsHide: true });
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => void child.stdout.resume(),
    write: (chunk: Buffer, _encoding, done) => void child.stdin.write(chunk, () => done()),
    final: (done) => void child.stdin.end(() => done()),
    destroy: (error, done) => {
      child.kill();
      done(error);
    },
  });
  let problem = '';
  const fail = (reason: string): void =>
    void stream.destroy(Object.assign(new Error(`ssh: ${reason}`), { code: 'ECONNABORTED' }));
  // A failed write means that ssh has exited, which `close` reports with the reason.
  child.stdin.on('error', () => undefined);
  child.stdout.on('data', (chunk: Buffer) => {
    if (!stream.push(chunk)) child.stdout.pause();
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => (problem = (problem + text).slice(-1000)));
  child.once('error', ({ message }) => fail(message));
  child.once('close', (code) => (code === 0 ? stream.push(null) : fail(problem.trim() || `exit code ${code}`)));
  // Node's HTTP client expects these methods of a socket.
  const same = (): Duplex => stream;
  return Object.assign(stream, { setTimeout: same, setNoDelay: same, setKeepAlive: same, ref: same, unref: same });
}
