import { type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { WebSocket } from 'ws';
import { type Status, systemClock } from '#machinery';
import { channel } from '#streaming';
import { ChildExit, UserError } from '#terminal';
import { type ClusterOptions, messageOfResponse, podUrl, streamOptionsOf, withRunningProject } from './cluster';
import { podStateOf } from './pod-state';
import { checkServiceNames, replicaPods } from './replicas';

export interface ExecOptions extends ClusterOptions {
  /** False with `-T`. */
  readonly TTY: boolean;
  readonly env?: readonly string[];
  readonly workdir?: string;
  readonly index: number;
}

/** Runs a command in a replica of a service, and ends with its exit code. */
export function exec(service: string, given: readonly string[], options: ExecOptions): Promise<void> {
  return withRunningProject(options, async (objects, { access }) => {
    await checkServiceNames(objects, [service], options);
    const replicas = await replicaPods(objects, [service]);
    const running = replicas.filter(({ pod }) => podStateOf(pod, systemClock.now()).state === 'running');
    const pod = running[options.index - 1]?.pod;
    if (pod === undefined) {
      const problem = running.length === 0 ? 'is not running' : `has no replica ${options.index}`;
      throw new UserError(`the service ${service} ${problem}; see nestor compose ps --all`);
    }
    const hasTerminal = options.TTY && process.stdin.isTTY && process.stdout.isTTY;
    const url = podUrl(access, pod, 'exec');
    const streams = { stdin: 'true', stdout: 'true', [hasTerminal ? 'tty' : 'stderr']: 'true' };
    url.search = new URLSearchParams({ container: pod.spec?.containers[0]?.name ?? '', ...streams }).toString();
    for (const word of commandOf(given, options)) url.searchParams.append('command', word);
    const socket = new WebSocket(url, 'v5.channel.k8s.io', await streamOptionsOf(access));
    const exitCode = exitCodeOf(await connectStreams(socket, hasTerminal));
    if (exitCode !== 0) throw new ChildExit(exitCode);
  });
}

/** The API takes neither variables nor a directory, so the image's `env` and `sh` set them. */
function commandOf(given: readonly string[], { env = [], workdir }: ExecOptions): string[] {
  const variables = env.map((entry) => (entry.includes('=') ? entry : `${entry}=${process.env[entry] ?? ''}`));
  return [
    ...(workdir === undefined ? [] : ['sh', '-c', 'cd "$0" && exec "$@"', workdir]),
    ...(variables.length === 0 ? [] : ['env', ...variables]),
    ...(given[0] === '--' ? given.slice(1) : given),
  ];
}

/** Connects this process's streams to the command. Resolves with the text of its `Status`. */
async function connectStreams(socket: WebSocket, hasTerminal: boolean): Promise<string> {
  const { stdin, stdout, stderr } = process;
  const send = (number: number, data: Buffer, done?: () => void): void =>
    socket.send(Buffer.concat([Buffer.of(number), data]), done);
  const sendSize = (): void =>
    send(channel.resize, Buffer.from(JSON.stringify({ Width: stdout.columns, Height: stdout.rows })));
  socket.once('open', () => {
    if (hasTerminal) {
      stdin.setRawMode(true);
      stdout.on('resize', sendSize);
      sendSize();
    }
    stdin.on('data', (data: Buffer) => {
      stdin.pause();
      send(channel.stdin, data, () => stdin.resume());
    });
    stdin.once('end', () => send(channel.close, Buffer.of(channel.stdin)));
  });
  let status = '';
  socket.on('message', (data: Buffer) => {
    if (data[0] === channel.error) return void (status += data.toString('utf8', 1));
    const output = data[0] === channel.stderr ? stderr : stdout;
    if (output.write(data.subarray(1)) || socket.isPaused) return;
    socket.pause();
    output.once('drain', () => socket.resume());
  });
  try {
    await closed(socket);
    return status;
  } finally {
    if (hasTerminal) stdin.setRawMode(false);
    stdout.off('resize', sendSize);
    stdin.destroy();
    socket.terminate();
  }
}

function closed(socket: WebSocket): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (message: string): void => reject(new UserError(`cannot run the command: ${message}`));
    socket.once('unexpected-response', (_, response: IncomingMessage) => {
      text(response).then((body) => fail(messageOfResponse(body)), reject);
    });
    socket.on('error', (error) => fail(error.message)).once('close', () => resolve());
    // The reader has gone. A shell reports that as 128 + SIGPIPE.
    process.stdout.on('error', () => reject(new ChildExit(141)));
  });
}

function exitCodeOf(statusText: string): number {
  if (statusText === '') throw new UserError('the connection closed before the command had ended');
  const { status, message, details } = JSON.parse(statusText) as Status;
  if (status === 'Success') return 0;
  const code = details?.causes?.find(({ reason }) => String(reason) === 'ExitCode')?.message;
  if (code === undefined) throw new UserError(`cannot run the command: ${message}`);
  return Number(code);
}
