import { Inject, Injectable } from '@nestjs/common';
import { type WebSocket } from 'ws';
import { errorMessage, type Status } from '#machinery';
import { execUserPrefix, startOnAttachAnnotation } from '#pods';
import { type ContainerRuntime } from '#runtime';
import { channel } from '#streaming';
import { EarlyAttachments } from '../containers/early-attachments';
import { findContainer, type PodObject, uidOf } from '../pod-model/pod-containers';
import { RUNTIME } from '../tokens';
import { CommandChannels } from './channels';
import { HttpFailure } from './http-failure';
import { PodFinder } from './pod-finder';
import { type RouteRequest, type StreamHandler } from './routes';

export const streamProtocols = ['v5.channel.k8s.io'] as const;

type Outcome = Omit<Status, 'kind' | 'apiVersion' | 'code'> & { code?: number };

const success: Outcome = { metadata: {}, status: 'Success' };

interface Streams {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

/** Accepts the parameter names of both the API server and the kubelet. */
export function streamsOf(query: URLSearchParams): Streams {
  const has = (...names: string[]): boolean => names.some((name) => ['1', 'true'].includes(query.get(name) ?? ''));
  const tty = has('tty');
  return { stdin: has('stdin', 'input'), stdout: has('stdout', 'output'), stderr: has('stderr', 'error') && !tty, tty };
}

@Injectable()
export class RemoteCommands {
  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    private readonly finder: PodFinder,
    private readonly attachments: EarlyAttachments,
  ) {}

  /** /exec: runs a command in a container. The result is a Status on the error channel. */
  async exec({ parameters, query }: RouteRequest): Promise<StreamHandler> {
    const command = query.getAll('command');
    const user = command[0]?.startsWith(execUserPrefix) ? command.shift()?.slice(execUserPrefix.length) : undefined;
    const streams = streamsOf(query);
    if (command.length === 0) throw new HttpFailure(400, 'you must specify at least 1 command');
    if (!streams.stdin && !streams.stdout && !streams.stderr) {
      throw new HttpFailure(400, 'you must specify at least 1 of stdin, stdout, stderr');
    }
    const pod = this.finder.pod(parameters);
    if (user !== undefined) checkUserChange(pod, parameters.container ?? '', query);
    // Before the upgrade: kubectl 1.32 can miss a status that follows it at once, and then reports success.
    const { id } = await this.finder.running(parameters);
    return async (socket) => {
      const channels = opened(socket, streams);
      try {
        const exitCode = await this.runtime.exec(id, {
          command,
          ...(user && { user }),
          ...optionsOf(channels, streams),
        });
        await channels.finish(exitCode === 0 ? success : nonZeroExit(command, exitCode));
      } catch (error) {
        await channels.finish(internalError(`error executing command in container: ${errorMessage(error)}`));
      }
    };
  }

  /** /attach: connects to the main process of a container. */
  attach({ parameters, query }: RouteRequest): StreamHandler {
    const streams = streamsOf(query);
    const pod = this.finder.pod(parameters);
    const awaitsClient = pod.metadata?.annotations?.[startOnAttachAnnotation] === parameters.container;
    return async (socket) => {
      const channels = opened(socket, streams);
      try {
        const attach = (id: string, onAttached?: () => void) =>
          this.runtime.attach(id, { ...optionsOf(channels, streams), onAttached });
        if (awaitsClient && (await this.finder.containers(parameters)).length === 0)
          await this.attachments.offer(uidOf(pod), attach, channels.closed);
        else await attach((await this.finder.running(parameters)).id);
        await channels.finish(success);
      } catch (error) {
        await channels.finish(internalError(`error attaching to container: ${errorMessage(error)}`));
      }
    };
  }
}

/** The right to exec must not give root in a container. The gateway sets `administrator`, and never passes it on from a client. */
function checkUserChange(pod: PodObject, container: string, query: URLSearchParams): void {
  if (query.get('administrator') !== '1')
    throw new HttpFailure(403, 'only members of system:masters may choose the user of a command');
  if (findContainer(pod, container)?.spec.securityContext?.runAsNonRoot ?? pod.spec?.securityContext?.runAsNonRoot)
    throw new HttpFailure(403, 'the container has runAsNonRoot, so a command cannot run as another user');
}

/** Sends an empty first message, as upstream does: some clients wait for it. */
function opened(socket: WebSocket, { stdout, stderr }: Streams): CommandChannels {
  socket.send(Buffer.of(stdout ? channel.stdout : stderr ? channel.stderr : channel.error));
  return new CommandChannels(socket);
}

function optionsOf(channels: CommandChannels, { stdin, tty, stderr }: Streams) {
  return {
    tty,
    ...(stdin ? { stdin: channels.stdin } : {}),
    stdout: channels.writer(channel.stdout),
    ...(stderr ? { stderr: channels.writer(channel.stderr) } : {}),
    ...(tty ? { resize: channels.resizes() } : {}),
    signal: channels.closed,
  };
}

export function nonZeroExit(command: readonly string[], exitCode: number): Outcome {
  const cause = `error executing command [${command.join(' ')}], exit code ${exitCode}`;
  return {
    metadata: {},
    status: 'Failure',
    message: `command terminated with non-zero exit code: ${cause}`,
    // Not a reason of the API: it exists only in the remote command protocol.
    reason: 'NonZeroExitCode' as Status['reason'],
    details: { causes: [{ reason: 'ExitCode', message: String(exitCode) }] },
  };
}

function internalError(message: string): Outcome {
  return {
    metadata: {},
    status: 'Failure',
    message: `Internal error occurred: ${message}`,
    reason: 'InternalError',
    details: { causes: [{ message }] },
    code: 500,
  };
}
