import { type ContainerInfo } from 'dockerode';
import { RuntimeError, type RuntimeEvent } from '../container-runtime';
import { findBaseImage, type InspectedContainer, toContainerStatus } from './container-state';
import { type Engine } from './engine';
import { type ImageStore } from './image-store';

/**
 * Caches inspected containers. A list of containers has only their state. As long as that is the same and no event has named the
 * container, the last inspection is still valid.
 */
export class Inspections {
  private readonly known = new Map<string, InspectedContainer>();

  constructor(
    private readonly engine: Engine,
    private readonly images: ImageStore,
  ) {}

  async inspect(id: string): Promise<InspectedContainer> {
    const info = await this.engine.call((docker) => docker.inspectContainer(id), 'not-found');
    const base = findBaseImage(info);
    if (!this.images.knowsDigest(base.id)) await this.images.status(base.id);
    const inspected = toContainerStatus(info, (image) => this.images.digestOf(image));
    this.known.set(info.Id, inspected);
    return inspected;
  }

  /** Undefined if the container was removed after it was listed. */
  async ofListed({ Id, State }: ContainerInfo): Promise<InspectedContainer | undefined> {
    const known = this.known.get(Id);
    if (known !== undefined && known.status.state === stateOf(State)) return known;
    try {
      return await this.inspect(Id);
    } catch (error) {
      if ((error as { code?: string }).code === 'not-found') return undefined;
      throw error;
    }
  }

  /** Properties that never change, from the cache if possible. */
  async withoutState(id: string): Promise<Pick<InspectedContainer, 'tty'>> {
    return this.known.get(id) ?? (await this.inspect(id));
  }

  /** The name of the saved files that the container has used up. Undefined if it has none, never started, or is gone. */
  async findUsedFiles(id: string): Promise<string | undefined> {
    const known = this.known.get(id);
    if (known !== undefined && known.savedFiles === undefined) return undefined;
    const inspected = await this.inspect(id).catch((error: unknown) => {
      if (!(error instanceof RuntimeError) || error.code !== 'not-found') throw error;
    });
    return inspected?.status.state === 'created' ? undefined : inspected?.savedFiles;
  }

  forget({ containerId }: Pick<RuntimeEvent, 'containerId'>): void {
    this.known.delete(containerId);
  }

  forgetAll(): void {
    this.known.clear();
  }
}

function stateOf(listed: string): string {
  if (listed === 'running' || listed === 'paused' || listed === 'restarting') return 'running';
  return listed === 'created' ? 'created' : 'exited';
}
