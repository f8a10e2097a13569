import { Inject, Injectable } from '@nestjs/common';
import { type ImageCredentials, type ImageStatus } from '#images';
import { type Clock, errorMessage, formatDuration, getOrCreate, goQuote } from '#machinery';
import { type ContainerRuntime, RuntimeError } from '#runtime';
import { ContainerError } from '../containers/errors';
import { BackOff } from '../pods/back-off';
import { CLOCK, RUNTIME } from '../tokens';
import { defaultPullPolicy, normalizeImage } from './image-name';

export interface ImageRequest {
  readonly podUid: string;
  readonly image: string;
  readonly policy?: string;
  /** Called only when the image has to be pulled. Each is tried in turn; none means an anonymous pull. */
  credentials(): Promise<readonly ImageCredentials[]>;
  readonly event: (type: 'Normal' | 'Warning', reason: string, message: string) => void;
}

/**
 * Ensures that images are present, with the kubelet's pull policies, back-off, reasons and event messages. Concurrent requests for the same image with the
 * same credentials share one pull.
 */
@Injectable()
export class ImageManager {
  private readonly pulls = new Map<string, Promise<string>>();
  private readonly lastErrors = new Map<string, string>();
  private readonly backOff = new BackOff();

  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /** Resolves to the image; rejects with `ContainerError`. */
  async ensure(request: ImageRequest): Promise<ImageStatus> {
    const image = normalizeImage(request.image);
    if (image === undefined) {
      const message = `Failed to apply default image tag ${goQuote(request.image)}: couldn't parse image name ${goQuote(request.image)}: invalid reference format`;
      request.event('Warning', 'InspectFailed', message);
      throw new ContainerError('InvalidImageName', message);
    }
    const policy = request.policy ?? defaultPullPolicy(request.image);
    const present = await this.runtime.imageStatus(image);
    const shown = goQuote(request.image);
    if (present !== undefined && policy !== 'Always') {
      const message = `Container image ${shown} already present on machine and can be accessed by the pod`;
      request.event('Normal', 'Pulled', message);
      return present;
    }
    if (policy === 'Never' && this.runtime.hasSimulatedImages !== true) {
      const message = `Container image ${shown} is not present with pull policy of Never`;
      request.event('Warning', 'ErrImageNeverPull', message);
      throw new ContainerError('ErrImageNeverPull', message);
    }
    return this.pull(request, image);
  }

  /** When the next pull of the pod's image may start; undefined if it may start now. */
  blockedUntil(podUid: string, image: string): number | undefined {
    return this.backOff.blockedUntilSinceUpdate(`${podUid}_${image}`, this.clock.now());
  }

  forget(podUid: string): void {
    this.backOff.forget(`${podUid}_`);
    for (const key of this.lastErrors.keys()) if (key.startsWith(`${podUid}_`)) this.lastErrors.delete(key);
  }

  private async pull(request: ImageRequest, image: string): Promise<ImageStatus> {
    const { podUid, event } = request;
    const key = `${podUid}_${request.image}`;
    const shown = goQuote(request.image);
    if (this.backOff.blockedUntilSinceUpdate(key, this.clock.now()) !== undefined) {
      event('Normal', 'BackOff', `Back-off pulling image ${shown}`);
      const last = this.lastErrors.get(key);
      throw new ContainerError(
        'ImagePullBackOff',
        `Back-off pulling image ${shown}${last === undefined ? '' : `: ${last}`}`,
      );
    }
    event('Normal', 'Pulling', `Pulling image ${shown}`);
    const startedAt = this.clock.monotonic();
    try {
      await this.pullWithAny(image, await request.credentials());
    } catch (error) {
      const cause = errorMessage(error);
      const now = this.clock.now();
      this.backOff.next(key, now, now);
      event('Warning', 'Failed', `Failed to pull image ${shown}: ${cause}`);
      const isUnavailable = error instanceof RuntimeError && error.code === 'registry-unavailable';
      const reason = isUnavailable ? 'RegistryUnavailable' : 'ErrImagePull';
      const message = isUnavailable
        ? `image pull failed for ${request.image} because the registry is unavailable: ${cause}`
        : cause;
      this.lastErrors.set(key, `${reason}: ${message}`);
      throw new ContainerError(reason, message);
    }
    const status = await this.runtime.imageStatus(image);
    if (status === undefined)
      throw new ContainerError('ImageInspectError', `Failed to inspect image ${shown}: it is gone`);
    const took = formatDuration(Math.round(this.clock.monotonic() - startedAt));
    event(
      'Normal',
      'Pulled',
      `Successfully pulled image ${shown} in ${took} (${took} including waiting). Image size: ${status.sizeBytes} bytes.`,
    );
    this.lastErrors.delete(key);
    return status;
  }

  /** Rejects with the errors of all attempts. */
  private async pullWithAny(image: string, credentials: readonly ImageCredentials[]): Promise<void> {
    const errors: unknown[] = [];
    for (const candidate of credentials.length === 0 ? [undefined] : credentials) {
      try {
        await this.pullOnce(image, candidate);
        return;
      } catch (error) {
        errors.push(error);
      }
    }
    const messages = new Set(errors.map((error) => errorMessage(error)));
    if (messages.size === 1) throw errors[0];
    throw new AggregateError(errors, `[${[...messages].join(', ')}]`);
  }

  private pullOnce(image: string, credentials: ImageCredentials | undefined): Promise<string> {
    const key = `${image}\0${credentials?.serverAddress ?? ''}\0${credentials?.username ?? ''}\0${credentials?.password ?? ''}`;
    return getOrCreate(this.pulls, key, () =>
      this.runtime.pullImage(image, credentials).finally(() => this.pulls.delete(key)),
    );
  }
}
