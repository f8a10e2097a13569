import { Inject, Injectable } from '@nestjs/common';
import { type ContainerRuntime, type ContainerStatus } from '#runtime';
import { NodePods } from '../node/node-pods';
import { findContainer, type PodObject, uidOf } from '../pod-model/pod-containers';
import { RUNTIME } from '../tokens';
import { HttpFailure } from './http-failure';
import { type Parameters } from './routes';

/** Finds the pod or container that a path names. Throws `HttpFailure` 404 if there is none. */
@Injectable()
export class PodFinder {
  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    private readonly pods: NodePods,
  ) {}

  pod({ namespace = '', pod = '', uid }: Parameters): PodObject {
    const found = this.pods.find(namespace, pod);
    if (found === undefined || (uid !== undefined && uidOf(found) !== uid))
      throw new HttpFailure(404, 'pod does not exist');
    return found;
  }

  /** All instances of a container, newest first. */
  async containers(parameters: Parameters): Promise<readonly ContainerStatus[]> {
    const pod = this.pod(parameters);
    const { container = '' } = parameters;
    if (findContainer(pod, container) === undefined) {
      throw new HttpFailure(404, `container "${container}" not found in pod "${parameters.pod}"`);
    }
    const all = await this.runtime.listContainers(uidOf(pod));
    return all
      .filter(({ name }) => name === container)
      .sort((a, b) => b.attempt - a.attempt || b.createdAt - a.createdAt);
  }

  /** The running instance of a container. */
  async running(parameters: Parameters): Promise<ContainerStatus> {
    const [latest] = await this.containers(parameters);
    if (latest?.state !== 'running') throw new HttpFailure(404, `container not found ("${parameters.container}")`);
    return latest;
  }
}
