import { type ContainerInfo, type ContainerInspectInfo } from 'dockerode';
import { type ContainerStatus, type SandboxStatus } from '../container-runtime';
import { type ContainerPaths } from '../stats/pod-stats';
import { givenLabels, keys, podAddressesOf, podOf } from './labels';

type State = ContainerInspectInfo['State'];

/** An inspected container. The fields beside `status` are for the runtime only. */
export interface InspectedContainer {
  readonly status: ContainerStatus;
  /** The main process's id on the engine's host. 0 if the container does not run. */
  readonly pid: number;
  readonly tty: boolean;
  readonly cpuShares: number | undefined;
  readonly files: ContainerPaths;
  /** The name of the saved files that the container has started with. */
  readonly savedFiles: string | undefined;
}

/** The image that the pod has asked for. A container with saved files runs an image that was made of that one. */
export function findBaseImage({ Config, Image }: ContainerInspectInfo): { reference: string; id: string } {
  return { reference: Config.Labels[keys.baseImage] ?? Config.Image, id: Config.Labels[keys.baseImageId] ?? Image };
}

export function toContainerStatus(info: ContainerInspectInfo, imageDigest: (id: string) => string): InspectedContainer {
  const all = info.Config.Labels;
  const createdAt = Date.parse(info.Created);
  const base = findBaseImage(info);
  // Engines that keep images in containerd have none, and only overlay file systems have an upper directory.
  const graph = info.GraphDriver as { readonly Data?: Readonly<Record<string, string>> | null } | undefined;
  return {
    pid: info.State.Pid,
    savedFiles: all[keys.savedFiles],
    tty: info.Config.Tty,
    cpuShares: info.HostConfig?.CpuShares,
    files: {
      writable: graph?.Data?.['UpperDir'] ?? '',
      log: info.LogPath,
    },
    status: {
      id: info.Id,
      sandboxId: all[keys.sandboxId] ?? '',
      pod: podOf(all),
      name: all[keys.containerName] ?? '',
      attempt: Number(all[keys.attempt] ?? 0),
      createdAt,
      ...stateOf(info.State, createdAt),
      image: base.reference,
      imageId: imageDigest(base.id),
      ...givenLabels(all),
    },
  };
}

/** Translates the engine's state like the dockershim. */
function stateOf(
  state: State,
  createdAt: number,
): Pick<ContainerStatus, 'state' | 'startedAt' | 'finishedAt' | 'exitCode' | 'reason' | 'message'> {
  const startedAt = timeOf(state.StartedAt);
  const finishedAt = timeOf(state.FinishedAt);
  if (state.Running || state.Paused || state.Restarting) {
    return { state: 'running', ...(startedAt === undefined ? {} : { startedAt }) };
  }
  const message = state.Error === '' ? {} : { message: state.Error };
  if (finishedAt !== undefined && startedAt !== undefined) {
    const reason = state.OOMKilled ? 'OOMKilled' : state.ExitCode === 0 ? 'Completed' : 'Error';
    return { state: 'exited', startedAt, finishedAt, exitCode: state.ExitCode, reason, ...message };
  }
  // The start failed. The exit code is 127 if the executable does not exist, 126 if it may not be executed, and 128 for other
  // causes.
  if (state.ExitCode !== 0) {
    const times = { startedAt: createdAt, finishedAt: finishedAt ?? createdAt };
    return { state: 'exited', ...times, exitCode: state.ExitCode, reason: 'ContainerCannotRun', ...message };
  }
  return { state: 'created' };
}

export function toSandboxStatus(info: ContainerInfo): SandboxStatus {
  const isReady = info.State === 'running';
  const ip = podAddressesOf(info.Labels)?.ip ?? Object.values(info.NetworkSettings?.Networks ?? {})[0]?.IPAddress;
  return {
    id: info.Id,
    pod: podOf(info.Labels),
    state: isReady ? 'ready' : 'not-ready',
    createdAt: info.Created * 1000,
    ...(isReady && ip !== undefined && ip !== '' ? { ip, ipv6: info.Labels[keys.ipv6] || undefined } : {}),
    ...givenLabels(info.Labels),
  };
}

/** Undefined for year 1, which stands for "never" in the engine's responses. */
function timeOf(text: string): number | undefined {
  const time = Date.parse(text);
  return time > 0 ? time : undefined;
}
