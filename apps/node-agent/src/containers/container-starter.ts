import { Inject, Injectable } from '@nestjs/common';
import { type Secret } from '#api';
import { type EventRecorder } from '#controller';
import { type ImageCredentials } from '#images';
import { type DeepReadonly, errorMessage, goQuote, unlessAborted } from '#machinery';
import { startOnAttachAnnotation } from '#pods';
import { type ContainerRuntime, RuntimeError, type SandboxConfig } from '#runtime';
import { type EnsuredImage, ImageManager, type ImageRequest } from '../images/image-manager';
import { credentialsFor } from '../images/pull-secrets';
import { ObjectReader } from '../node/object-reader';
import { ContainerError } from '../pod-model/errors';
import { fieldPathOf, type PodObject, uidOf } from '../pod-model/pod-containers';
import { ContainerHooks } from '../probes/container-hooks';
import { RECORDER, RUNTIME } from '../tokens';
import { setUpImageVolumes } from '../volumes/image-volumes';
import { type MountedVolume } from '../volumes/volume';
import { VolumeManager } from '../volumes/volume-manager';
import { ContainerConfigurator, type ContainerSources } from './container-configurator';
import { EarlyAttachments } from './early-attachments';
import { InheritedFiles } from './inherited-files';

export interface StartRequest extends Pick<ContainerSources, 'pod' | 'container' | 'ip' | 'volumes'> {
  readonly attempt: number;
  /** The number of RestartAllContainers restarts so far, if the pod has such a rule. */
  readonly round: number | undefined;
  readonly sandboxId: string;
  readonly sandbox: SandboxConfig;
  /**
   * ID of the running container whose process namespace an ephemeral container joins. Undefined if it has no target, or
   * the target does not run.
   */
  readonly targetContainerId: string | undefined;
  /** Aborted when the pod terminates: nothing is started after that. */
  readonly signal: AbortSignal;
  /** Called every few seconds while a long pull advances. */
  onPullProgress(message: string): void;
  /** Called when the image is present, and the pod may use it. */
  onImage(image: EnsuredImage): void;
  /** Called when the container runs, before its postStart hook. */
  onStarted(containerId: string): void;
}

/** Starts single containers, and records the kubelet's events. */
@Injectable()
export class ContainerStarter {
  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly objects: ObjectReader,
    private readonly images: ImageManager,
    private readonly configurator: ContainerConfigurator,
    private readonly hooks: ContainerHooks,
    private readonly attachments: EarlyAttachments,
    private readonly inherited: InheritedFiles,
    private readonly volumes?: VolumeManager,
  ) {}

  /**
   * Pulls the image, creates and starts the container, and runs its postStart hook. Rejects with `ContainerError`. If the hook
   * fails, the container still runs, and the caller has to stop it.
   */
  async start(request: StartRequest): Promise<void> {
    const { pod, container, ip, signal } = request;
    const event = this.eventsOf(request);
    const fail = (error: unknown, reason: string): never => {
      if (signal.aborted) throw error;
      const failure = asContainerError(error, reason);
      event('Warning', 'Failed', `Error: ${failure.message}`);
      throw failure;
    };
    const imageVolumes = await unlessAborted(signal, () => this.imageVolumesOf(request));
    const image = await unlessAborted(signal, () => this.imageOf(request));
    request.onImage(image);
    const awaitsClient =
      request.attempt === 0 && pod.metadata?.annotations?.[startOnAttachAnnotation] === container.name;
    if (awaitsClient) await this.attachments.waitForClient(uidOf(pod), signal);
    signal.throwIfAborted();
    const create = async (): Promise<string> => {
      const volumes = new Map([...request.volumes, ...imageVolumes]);
      const config = { ...(await this.configurator.configOf({ ...request, image, volumes })), ...targetOf(request) };
      const savedFiles = await this.inherited.reserve(pod, container);
      signal.throwIfAborted();
      return this.runtime.createContainer(request.sandboxId, request.sandbox, {
        ...config,
        ...(savedFiles && { savedFiles }),
      });
    };
    const id = await create().catch((error: unknown) => fail(error, 'CreateContainerError'));
    event('Normal', 'Created', 'Container created');
    signal.throwIfAborted();
    const attach = awaitsClient ? () => this.attachments.connect(uidOf(pod), id) : undefined;
    await this.runtime.startContainer(id, signal, attach).catch((error: unknown) => fail(error, 'RunContainerError'));
    event('Normal', 'Started', 'Container started');
    request.onStarted(id);
    await unlessAborted(signal, () => this.hooks.postStart({ pod, container, id, ip }, signal)).catch(
      (error: unknown) => {
        throw signal.aborted ? error : new ContainerError('PostStartHookError', errorMessage(error));
      },
    );
  }

  private async imageVolumesOf(request: StartRequest): Promise<ReadonlyMap<string, MountedVolume>> {
    const { pod, container } = request;
    try {
      return await setUpImageVolumes({
        pod,
        container,
        runtime: this.runtime,
        podDirectory: this.volumes?.podDirectory(uidOf(pod)),
        ensureImage: ({ reference, pullPolicy }) =>
          this.ensureImage(request, reference ?? '', pullPolicy, (...event) => this.recorder.event(pod, ...event)),
      });
    } catch (error) {
      const failure = asContainerError(error, 'CreateContainerError');
      if (failure instanceof ContainerError) {
        const text = failure.reason === 'CreateContainerError' ? failure.message : failure.reason;
        this.eventsOf(request)('Warning', 'Failed', `Error: ${text}`);
      }
      throw failure;
    }
  }

  private async imageOf(request: StartRequest): Promise<EnsuredImage> {
    const { container } = request;
    const event = this.eventsOf(request);
    try {
      return await this.ensureImage(request, container.image ?? '', container.imagePullPolicy, event);
    } catch (error) {
      if (error instanceof ContainerError) event('Warning', 'Failed', `Error: ${error.reason}`);
      throw asContainerError(error, 'ImageInspectError');
    }
  }

  private ensureImage(request: StartRequest, image: string, policy: string | undefined, event: ImageRequest['event']) {
    const { pod, signal } = request;
    return this.images.ensure({
      pod,
      image,
      policy,
      credentials: () => this.credentials(pod, image),
      event,
      // The pull goes on after the pod has begun to terminate.
      onProgress: (message) => signal.aborted || request.onPullProgress(message),
    });
  }

  /** Missing Secrets are skipped, as upstream: the image may be public or already covered by another Secret. */
  private async credentials(pod: PodObject, image: string): Promise<readonly ImageCredentials[]> {
    const secrets: DeepReadonly<Secret>[] = [];
    const missing: string[] = [];
    for (const { name } of pod.spec?.imagePullSecrets ?? []) {
      if (name === undefined) continue;
      const secret = await this.objects.secret(pod.metadata?.namespace ?? '', name);
      if (secret === undefined) missing.push(name);
      else secrets.push(secret);
    }
    if (missing.length > 0) {
      const message = `Unable to retrieve some image pull secrets (${missing.join(', ')}); attempting to pull the image may not succeed.`;
      this.recorder.event(pod, 'Warning', 'FailedToRetrieveImagePullSecret', message);
    }
    return credentialsFor(image, secrets);
  }

  private eventsOf({ pod, container }: StartRequest): ImageRequest['event'] {
    return (...event) => this.recorder.event(pod, ...event, fieldPathOf(pod, container.name));
  }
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

/**
 * Wraps an error for the status of the container, except if the runtime is unavailable: that is not the container's
 * fault.
 */
function asContainerError(error: unknown, reason: string): Error {
  if (error instanceof ContainerError) return error;
  if (error instanceof RuntimeError && error.code === 'unavailable') return error;
  return new ContainerError(reason, errorMessage(error));
}
