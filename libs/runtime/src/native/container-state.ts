import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { exists } from '#host';
import { type ContainerStatus, type SandboxStatus } from '../container-runtime';
import { type Layout } from './layout';
import { holdsNamespaces, isAlive } from './processes';
import { type ContainerRecord, type SandboxRecord } from './records';

/** The exit code of a container whose supervisor was killed, so that the real one is unknown. */
const unknownExitCode = 255;

export async function containerStatusOf(layout: Layout, record: ContainerRecord): Promise<ContainerStatus> {
  const { id, sandboxId, sandbox, config, imageId, createdAt, user } = record;
  return {
    id,
    sandboxId,
    pod: sandbox.pod,
    name: config.name,
    attempt: config.attempt,
    createdAt,
    ...(await stateOf(layout, record)),
    image: config.image,
    imageId,
    ...(user === undefined ? {} : { user }),
    labels: config.labels,
    annotations: config.annotations,
  };
}

type State = Pick<ContainerStatus, 'state' | 'startedAt' | 'finishedAt' | 'exitCode' | 'reason' | 'message'>;

async function stateOf(layout: Layout, record: ContainerRecord): Promise<State> {
  const { failure, startedAt, createdAt } = record;
  if (failure !== undefined) {
    const { exitCode, message, at } = failure;
    return {
      state: 'exited',
      startedAt: createdAt,
      finishedAt: at,
      exitCode,
      reason: 'ContainerCannotRun',
      message,
    };
  }
  if (startedAt === undefined) return { state: 'created' };
  const exit = await exitOf(layout, record.id);
  if (exit !== undefined) return ended(layout, record.id, startedAt, exit);
  if ((await isAlive(record.supervisor)) || (await isAlive(record.main))) return { state: 'running', startedAt };
  // The supervisor may have written the exit file since the first check.
  const late = await exitOf(layout, record.id);
  if (late !== undefined) return ended(layout, record.id, startedAt, late);
  // The container ended together with its supervisor or the machine. The status has no message, because clients such as Tekton
  // would parse it as the container's termination message.
  return { state: 'exited', startedAt, finishedAt: startedAt, exitCode: unknownExitCode, reason: 'Unknown' };
}

interface Exit {
  readonly code: number;
  readonly at: number;
}

/**
 * Reads the exit file, which the supervisor creates by renaming, so that it is always complete. Undefined: the container has not
 * exited.
 */
async function exitOf(layout: Layout, id: string): Promise<Exit | undefined> {
  try {
    const { mtimeMs } = await stat(layout.exit(id));
    return { code: Number(await readFile(layout.exit(id), 'utf8')), at: Math.ceil(mtimeMs) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

async function ended(layout: Layout, id: string, startedAt: number, { code, at }: Exit): Promise<State> {
  const reason = (await isOutOfMemory(layout, id)) ? 'OOMKilled' : code === 0 ? 'Completed' : 'Error';
  // File times have the resolution of a clock tick, so the time of the exit file may be before the start.
  return { state: 'exited', startedAt, finishedAt: Math.max(at, startedAt), exitCode: code, reason };
}

/** Whether the kernel has killed a process of the container's cgroup for lack of memory. The supervisor then creates a file. */
async function isOutOfMemory(layout: Layout, id: string): Promise<boolean> {
  return exists(path.join(layout.container(id), 'oom'));
}

export async function sandboxStatusOf({
  id,
  config,
  createdAt,
  pause,
  isUnfinished,
  cni,
}: SandboxRecord): Promise<SandboxStatus> {
  const { pod, ip, ipv6, hostNetwork, labels, annotations } = config;
  const isReady = isUnfinished !== true && (await holdsNamespaces(pause));
  const hasAddress = isReady && !hostNetwork && ip !== undefined;
  return {
    id,
    pod,
    state: isReady ? 'ready' : 'not-ready',
    createdAt,
    ...(hasAddress ? { ip, ...(ipv6 === undefined ? {} : { ipv6 }) } : {}),
    ...(cni === undefined ? {} : { hasPluginAddresses: true }),
    labels,
    annotations,
  };
}
