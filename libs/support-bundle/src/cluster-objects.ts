import { type Container, type CoreEvent, type Node, type Pod, type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type Redactor } from './redactor';

const PAGE = 250;
const MAX_OBJECTS = 5_000;
const MAX_MESSAGE_LENGTH = 2_000;

/** The first objects of a kind. */
interface Excerpt<T> {
  readonly isComplete: boolean;
  readonly items: readonly T[];
}

/**
 * Reads the state of objects. Fields are chosen one by one: annotations, environments, commands and probes are left out, since any of
 * them may have a secret.
 */
export class ClusterObjects {
  constructor(
    private readonly client: ObjectClient,
    private readonly redactor: Redactor,
  ) {}

  /** Tells the redactor the values of Secrets, which programs may have written to events and logs. */
  async learnSecrets(): Promise<void> {
    await this.list(resources.secrets, ({ metadata, data = {} }) => {
      const values = Object.values(data).map((value) => Buffer.from(value, 'base64').toString());
      for (const value of values) if (value !== metadata?.namespace) this.redactor.add(value);
    });
  }

  /** Also tells the redactor the values of environment variables, arguments and headers. */
  pods(): Promise<Excerpt<unknown>> {
    return this.list(resources.pods, (pod) => {
      const { containers = [], initContainers = [], ephemeralContainers = [] } = pod.spec ?? {};
      for (const value of [...containers, ...initContainers, ...ephemeralContainers].flatMap(privateValues))
        this.redactor.add(value);
      return podState(pod);
    });
  }

  nodes(): Promise<Excerpt<unknown>> {
    return this.list(resources.nodes, nodeState);
  }

  events(): Promise<Excerpt<unknown>> {
    return this.list(resources.events, eventState);
  }

  private async list<T extends KubernetesObject, R>(
    resource: Resource<T>,
    keep: (object: DeepReadonly<T>) => R,
  ): Promise<Excerpt<R>> {
    const items: R[] = [];
    let next: string | undefined;
    do {
      const page = await this.client.list(resource, { limit: PAGE, continue: next });
      items.push(...page.items.map(keep));
      next = page.metadata.continue;
    } while (next && items.length < MAX_OBJECTS);
    return { isComplete: !next, items };
  }
}

function privateValues(container: DeepReadonly<Container>): string[] {
  const { env = [], command = [], args = [], livenessProbe, readinessProbe, startupProbe, lifecycle } = container;
  const handlers = [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop];
  const headers = handlers.flatMap((handler) => handler?.httpGet?.httpHeaders ?? []);
  const words = [...command, ...args, ...handlers.flatMap((handler) => handler?.exec?.command ?? [])];
  return [
    ...[...env, ...headers].map(({ value = '' }) => value),
    ...handlers.flatMap((handler) => handler?.httpGet?.path?.split('?').slice(1) ?? []),
    // Plain words, such as `server`, occur in any log.
    ...words.filter((word) => !/^[a-z/]*$/.test(word)),
  ];
}

function identity({ metadata = {} }: DeepReadonly<KubernetesObject>): object {
  const { namespace, name, uid, creationTimestamp, deletionTimestamp, finalizers, ownerReferences } = metadata;
  const owners = ownerReferences?.map((owner) => `${owner.kind}/${owner.name}`);
  return { namespace, name, uid, creationTimestamp, deletionTimestamp, finalizers, owners };
}

function podState(pod: DeepReadonly<Pod>): object {
  const { nodeName, initContainers = [], containers = [] } = pod.spec ?? {};
  const { phase, reason, message, podIPs, conditions } = pod.status ?? {};
  const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
  return {
    ...identity(pod),
    ...{ nodeName, phase, reason, message, podIPs, conditions },
    containers: [...initContainers, ...containers].map(({ name, image, resources: wanted }) => {
      const { ready, restartCount, state, lastState } = statuses.find((status) => status.name === name) ?? {};
      // The message of a terminated container is its own output.
      const [now, before] = [state, lastState].map(
        (one) => one && { ...one, terminated: one.terminated && { ...one.terminated, message: undefined } },
      );
      return { name, image, resources: wanted, ready, restartCount, state: now, lastState: before };
    }),
  };
}

function nodeState(node: DeepReadonly<Node>): object {
  const { podCIDRs, taints, unschedulable } = node.spec ?? {};
  const { addresses, capacity, allocatable, conditions, nodeInfo } = node.status ?? {};
  return {
    ...identity(node),
    ...{ podCIDRs, taints, unschedulable, addresses, capacity, allocatable, conditions, nodeInfo },
  };
}

function eventState(event: DeepReadonly<CoreEvent>): object {
  const { type, reason, count, lastTimestamp, eventTime, source, reportingComponent, message = '' } = event;
  const { kind, namespace, name } = event.involvedObject ?? {};
  return {
    ...{ time: lastTimestamp ?? eventTime, type, reason, count, object: { kind, namespace, name } },
    source: reportingComponent || source?.component,
    // Not cut, because half a secret would not be recognised.
    message: message.length > MAX_MESSAGE_LENGTH ? `(${message.length} characters)` : message,
  };
}
