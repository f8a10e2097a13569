import { type Secret } from '#api';
import { type ImageCredentials } from '#images';
import { type DeepReadonly, delay, errorMessage, goQuote } from '#machinery';
import { type ContainerConfig, type Mount, RuntimeError, type SandboxConfig } from '#runtime';
import { containerConfigOf } from './container-config';
import { valueFromFile } from './env-file';
import { environmentOf } from './environment';
import { configError, ContainerError } from './errors';
import { credentialsFor } from '../images/pull-secrets';
import { type ContainerSpec, fieldPathOf, type PodObject, uidOf } from '../pods/pod-containers';
import { supportsRecursiveReadOnly, wantsRecursiveReadOnly } from '../pods/recursive-read-only';
import { runHook } from '../probes/prober';
import { setUpImageVolumes } from '../volumes/image-volumes';
import { type MountedVolume } from '../volumes/volume';
import { type WorkerContext } from '../pods/worker/worker-context';

export interface StartRequest {
  readonly pod: PodObject;
  readonly container: ContainerSpec;
  readonly attempt: number;
  /** The number of RestartAllContainers restarts so far, if the pod has such a rule. */
  readonly round: number | undefined;
  readonly sandboxId: string;
  readonly sandbox: SandboxConfig;
  readonly ip: string | undefined;
  /**
   * ID of the running container whose process namespace an ephemeral container joins. Undefined if it has no target, or
   * the target does not run.
   */
  readonly targetContainerId: string | undefined;
  readonly volumes: ReadonlyMap<string, MountedVolume>;
  /** Aborted when the pod terminates: nothing is started after that. */
  readonly signal: AbortSignal;
  /** Called when the container runs, before its postStart hook. */
  onStarted(containerId: string): void;
}

/**
 * Pulls the image, creates and starts one container, and runs its postStart hook. Records the kubelet's events. Rejects
 * with `ContainerError`. If the hook fails, the container still runs, and the caller has to stop it.
 */
export async function startContainer(context: WorkerContext, request: StartRequest): Promise<void> {
  const { pod, container, signal } = request;
  const event = eventsOf(context, pod, container.name);
  const imageVolumes = await raced(signal, () => imageVolumesOf(context, request));
  const image = await raced(signal, () => ensureImage(context, request));
  signal.throwIfAborted();
  const { runtime } = context;
  let id: string;
  try {
    const env = await environmentOf(pod, container, {
      objects: context.objects,
      services: (namespace) => context.services(namespace),
      addresses: { ...context.node, podIp: request.ip },
      allocatable: context.allocatable(),
      fromFile: async (reference) =>
        context.filesystem === undefined ? undefined : valueFromFile(reference, request.volumes, context.logger),
    });
    const volumes = new Map([...request.volumes, ...imageVolumes]);
    const mounts = await mountsOf(context, { ...request, volumes }, env);
    const config = containerConfigOf(pod, container, {
      attempt: request.attempt,
      round: request.round,
      image,
      env,
      mounts,
      devices: devicesOf(container, volumes),
      memoryCapacity: context.memoryCapacity(),
      seccompRoot: context.seccompRoot,
      ...targetOf(request),
    });
    signal.throwIfAborted();
    id = await runtime.createContainer(request.sandboxId, request.sandbox, config);
  } catch (error) {
    if (signal.aborted) throw error;
    const failure = asContainerError(error, 'CreateContainerError');
    event('Warning', 'Failed', `Error: ${failure.message}`);
    throw failure;
  }
  event('Normal', 'Created', 'Container created');
  signal.throwIfAborted();
  try {
    await runtime.startContainer(id, signal);
  } catch (error) {
    if (signal.aborted) throw error;
    const failure = asContainerError(error, 'RunContainerError');
    event('Warning', 'Failed', `Error: ${failure.message}`);
    throw failure;
  }
  event('Normal', 'Started', 'Container started');
  request.onStarted(id);
  await raced(signal, () => postStart(context, request, id));
}

/** An ephemeral container may join the process namespace of another container (KEP-277). */
function targetOf({ container, targetContainerId }: StartRequest): { readonly targetContainerId?: string } {
  const target = 'targetContainerName' in container ? container.targetContainerName : undefined;
  if (target === undefined || target === '') return {};
  if (targetContainerId === undefined) {
    throw new ContainerError('CreateContainerError', `unable to find target container ${goQuote(target)}`);
  }
  return { targetContainerId };
}

async function imageVolumesOf(context: WorkerContext, { pod, container }: StartRequest) {
  const { runtime, filesystem, images, recorder } = context;
  try {
    return await setUpImageVolumes({
      pod,
      container,
      runtime,
      podDirectory: filesystem?.volumes.podDirectory(uidOf(pod)),
      ensureImage: ({ reference = '', pullPolicy }) =>
        images.ensure({
          podUid: uidOf(pod),
          image: reference,
          ...(pullPolicy === undefined ? {} : { policy: pullPolicy }),
          credentials: () => pullCredentials(context, pod, reference),
          event: (type, reason, message) => recorder.event(pod, type, reason, message),
        }),
    });
  } catch (error) {
    const failure = asContainerError(error, 'CreateContainerError');
    if (failure instanceof ContainerError) {
      const text = failure.reason === 'CreateContainerError' ? failure.message : failure.reason;
      eventsOf(context, pod, container.name)('Warning', 'Failed', `Error: ${text}`);
    }
    throw failure;
  }
}

async function ensureImage(context: WorkerContext, { pod, container }: StartRequest) {
  const event = eventsOf(context, pod, container.name);
  try {
    return await context.images.ensure({
      podUid: uidOf(pod),
      image: container.image ?? '',
      policy: container.imagePullPolicy,
      credentials: () => pullCredentials(context, pod, container.image ?? ''),
      event,
    });
  } catch (error) {
    if (error instanceof ContainerError) event('Warning', 'Failed', `Error: ${error.reason}`);
    throw asContainerError(error, 'ImageInspectError');
  }
}

/** Missing Secrets are skipped, as upstream: the image may be public or already covered by another Secret. */
async function pullCredentials(
  context: WorkerContext,
  pod: PodObject,
  image: string,
): Promise<readonly ImageCredentials[]> {
  const secrets: DeepReadonly<Secret>[] = [];
  const missing: string[] = [];
  for (const { name } of pod.spec?.imagePullSecrets ?? []) {
    if (name === undefined) continue;
    const secret = await context.objects.secret(pod.metadata?.namespace ?? '', name);
    if (secret === undefined) missing.push(name);
    else secrets.push(secret);
  }
  if (missing.length > 0) {
    const message = `Unable to retrieve some image pull secrets (${missing.join(', ')}); attempting to pull the image may not succeed.`;
    context.recorder.event(pod, 'Warning', 'FailedToRetrieveImagePullSecret', message);
  }
  return credentialsFor(image, secrets);
}

async function mountsOf(
  context: WorkerContext,
  request: StartRequest,
  env: readonly { readonly name: string; readonly value: string }[],
): Promise<readonly Mount[]> {
  const { pod, container, attempt, volumes } = request;
  const isRecursionSupported = await checkRecursiveReadOnly(context, request);
  if (context.filesystem === undefined) return [];
  const variables = new Map(env.map(({ name, value }) => [name, value]));
  const { hasSelinux } = context.node.runtimeInfo?.() ?? (await context.runtime.info());
  return context.filesystem.mountsOf(pod, container, attempt, volumes, variables, isRecursionSupported, hasSelinux);
}

/** Whether the container gets recursive read-only mounts. Rejects if a mount requires them and the runtime lacks support. */
async function checkRecursiveReadOnly({ runtime }: WorkerContext, { pod, container }: StartRequest): Promise<boolean> {
  const wanting = (container.volumeMounts ?? []).filter(wantsRecursiveReadOnly);
  if (wanting.length === 0) return false;
  if (supportsRecursiveReadOnly(pod, await runtime.info())) return true;
  const required = wanting.find(({ recursiveReadOnly }) => recursiveReadOnly === 'Enabled');
  if (required === undefined) return false;
  throw configError(
    `failed to resolve recursive read-only mode: volume ${goQuote(required.name)} requested recursive read-only mode, but it is not supported by the runtime`,
  );
}

/** Block devices of volumes. There are none if containers are simulated. */
function devicesOf(
  { volumeDevices = [] }: ContainerSpec,
  volumes: StartRequest['volumes'],
): ContainerConfig['devices'] {
  return volumeDevices.flatMap(({ name, devicePath }) => {
    const volume = volumes.get(name);
    if (volume === undefined) return [];
    const permissions = volume.isReadOnly ? 'r' : 'mrw';
    return [{ hostPath: volume.hostPath, containerPath: devicePath, permissions }];
  });
}

async function postStart(
  context: WorkerContext,
  { pod, container, ip, signal }: StartRequest,
  id: string,
): Promise<void> {
  const hook = container.lifecycle?.postStart;
  if (hook === undefined) return;
  const target = { containerId: id, container, ip: context.reachesPods ? (ip ?? context.node.hostIp) : undefined };
  // As upstream, hooks have no time limit.
  const forever = 2 ** 31 - 1;
  try {
    await runHook(context.runtime, hook, target, forever, (ms) => delay(context.clock, ms, signal));
  } catch (error) {
    if (signal.aborted) throw error;
    context.logger.warn({ err: error, container: container.name }, 'postStart hook failed');
    eventsOf(context, pod, container.name)('Warning', 'FailedPostStartHook', 'PostStartHook failed');
    throw new ContainerError('PostStartHookError', errorMessage(error));
  }
}

export function eventsOf(context: WorkerContext, pod: PodObject, container: string) {
  return (type: 'Normal' | 'Warning', reason: string, message: string): void =>
    context.recorder.event(pod, type, reason, message, fieldPathOf(pod, container));
}

/**
 * Wraps an error for the status of the container, except if the runtime is unavailable: that is not the container's
 * fault.
 */
function asContainerError(error: unknown, reason: string): Error {
  if (error instanceof ContainerError) return error;
  if (error instanceof RuntimeError && error.code === 'unavailable') return error;
  return new ContainerError(reason, errorMessage(error));
}

/**
 * Resolves or rejects like `work`, but rejects with the reason of `signal` as soon as that is aborted. Does not start
 * `work` if it already is.
 */
async function raced<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  signal.throwIfAborted();
  let onAbort: (() => void) | undefined;
  const aborted = new Promise<never>((_, reject) => {
    onAbort = () => reject(signal.reason instanceof Error ? signal.reason : new Error('aborted'));
    signal.addEventListener('abort', onAbort, { once: true });
  });
  try {
    return await Promise.race([work(), aborted]);
  } finally {
    if (onAbort !== undefined) signal.removeEventListener('abort', onAbort);
  }
}
