import { type ObjectClient } from '#client';
import { ApiError, type Clock, decodeJson, type DeepReadonly, type KubernetesObject, type Status } from '#machinery';
import { type Host, type Outcome } from './contract';
import { loadHost } from './load-host';
import { type ObjectRef } from './object-ref';

export interface ClusterOptions {
  /**
   * The number of simulated nodes, which are named `node-1`, `node-2` … Default 1. With 0 there is only a control plane, and pods
   * stay pending.
   */
  readonly nodes?: number;
  /** Settings by component, as in `cluster.yaml`: `{ gateway: { EVENT_TTL: '1m' } }`. The environment is not read. */
  readonly components?: Readonly<
    Record<string, Readonly<Record<string, string | number | boolean | readonly string[]>>>
  >;
  /** Whether pods and Services have IPv6 addresses, too. */
  readonly dualStack?: boolean;
  /** Addresses of pods. Default `10.244.0.0/16`. */
  readonly clusterCidr?: string;
  /** Addresses of Services. Default `10.96.0.0/16`. */
  readonly serviceCidr?: string;
  /** Default `cluster.local`. */
  readonly clusterDomain?: string;
}

export interface WaitOptions {
  /** The namespace for references without one. Default `default`. */
  readonly namespace?: string;
  /** Time limit in real time. Default 10 s. */
  readonly timeoutMs?: number;
}

type Predicate<T> = (object: DeepReadonly<T>) => boolean | Promise<boolean>;

/**
 * A Kubernetes cluster for tests that runs in this process: all components of Nestor and simulated nodes. It serves the API on a
 * port of 127.0.0.1 and writes nothing to disk. Several clusters can run at the same time, independently of each other.
 */
export class Cluster {
  /** `https://127.0.0.1:<port>`. */
  readonly server: string;
  /** The content of a kubeconfig with administrator rights. */
  readonly kubeconfig: string;
  /** The names of the nodes. */
  readonly nodes: readonly string[];
  /** An API client with administrator rights. Callers may change the returned objects. */
  readonly client: ObjectClient;
  /** The cluster's clock. Code under test can use it too; `advance` then fires its timers in order. */
  readonly clock: Clock;

  private constructor(private readonly host: Host) {
    this.server = host.server;
    this.kubeconfig = host.kubeconfig;
    this.nodes = [...host.nodes];
    this.client = clientOf(host);
    this.clock = host.clock;
  }

  /** Starts a cluster. Resolves when it is ready to run pods. */
  static async start(options: ClusterOptions = {}): Promise<Cluster> {
    checkOptions('Cluster.start', options, [
      'nodes',
      'components',
      'dualStack',
      'clusterCidr',
      'serviceCidr',
      'clusterDomain',
    ]);
    const { nodes = 1 } = options;
    if (!Number.isInteger(nodes) || nodes < 0) throw new TypeError('nodes must be an integer of at least 0');
    return new Cluster(await loadHost().startHost({ ...options, nodes }));
  }

  /**
   * Applies manifests in order: a YAML or JSON text with any number of documents, an object, or an array of objects. Uses
   * server-side apply with the field manager `nestor-testing`, and takes over fields of other managers. Resolves with the stored
   * objects. After a CRD it waits until the API serves its resource. Rejects with the first `ApiError`.
   */
  apply<T extends KubernetesObject = KubernetesObject>(
    manifests: string | object | readonly object[],
  ): Promise<DeepReadonly<T>[]> {
    return take<DeepReadonly<T>[]>(this.host.apply(manifests));
  }

  /**
   * Resolves with the object as soon as it meets the condition. Rejects after `timeoutMs` with the object's conditions and latest
   * events.
   * @param ref `'deployment/web'`, also with kubectl's short names and groups, or `{ kind, name, namespace, apiVersion }`
   * @param condition `'Available'` (the status condition is `True`), `'Ready=False'`, `'deleted'`, or a predicate, which
   *   may be async. An error in the predicate ends the wait.
   */
  async waitFor(ref: ObjectRef, condition: 'deleted', options?: WaitOptions): Promise<undefined>;
  async waitFor<T extends KubernetesObject = KubernetesObject>(
    ref: ObjectRef,
    condition: string | Predicate<T>,
    options?: WaitOptions,
  ): Promise<DeepReadonly<T>>;
  async waitFor<T extends KubernetesObject>(
    ref: ObjectRef,
    condition: string | Predicate<T>,
    options: WaitOptions = {},
  ): Promise<DeepReadonly<T> | undefined> {
    checkOptions('waitFor', options, ['namespace', 'timeoutMs']);
    if (typeof ref !== 'string')
      checkOptions('the object of waitFor', ref, ['apiVersion', 'kind', 'namespace', 'name']);
    const { timeoutMs = 0 } = options;
    if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0))
      throw new TypeError('timeoutMs must be a number of at least 0');
    if (typeof condition === 'string') return take(this.host.waitFor(ref, condition, options));
    const thrown: unknown[] = [];
    const judge = async (json: string): Promise<boolean> => {
      try {
        return await condition(decodeJson(json) as DeepReadonly<T>);
      } catch (error) {
        thrown.push(error);
        return true;
      }
    };
    const object = await take<DeepReadonly<T>>(this.host.waitFor(ref, judge, options));
    if (thrown.length > 0) throw thrown[0];
    return object;
  }

  /**
   * Advances the cluster's clock by `'10m'`, `'1h30m'` or a number of milliseconds. Timers fire in order, and after each one the
   * cluster completes the resulting work. When the promise resolves, no work is left, and the clock runs in real time again.
   */
  advance(duration: number | string): Promise<void> {
    return take(this.host.advance(duration));
  }

  /** Stops a node's agent abruptly, like a power cut: the node sends no heartbeats, and nothing manages its pods. */
  stopNode(name: string): Promise<void> {
    return take(this.host.stopNode(name));
  }

  /**
   * Writes the kubeconfig to a temporary file for programs that need one, and resolves with its path. `stop` removes the file.
   */
  writeKubeconfig(): Promise<string> {
    return take(this.host.writeKubeconfig());
  }

  /** Stops the cluster and releases all its resources. May be called several times. */
  stop(): Promise<void> {
    return take(this.host.stop());
  }
}

/** JavaScript callers have no compiler that would report a misspelt option. */
function checkOptions(owner: string, options: unknown, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${owner} takes an object with ${known.join(', ')}, not ${String(options)}`);
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new TypeError(`${owner} has no option ${unknown}, only ${known.join(', ')}`);
}

/** Parses the response in the test's own context, and throws errors there. */
async function take<T>(response: Promise<string>): Promise<T> {
  const { value, status, error } = decodeJson(await response) as unknown as Outcome;
  if (status !== undefined) throw new ApiError(status as Status);
  if (error !== undefined) throw new Error(error);
  return value as T;
}

const methods = [
  'get',
  'list',
  'create',
  'update',
  'patch',
  'delete',
  'deleteCollection',
  'createSubresource',
  'raw',
] as const satisfies readonly (keyof ObjectClient)[];

function clientOf(host: Host): ObjectClient {
  const calls = methods.map((method) => [method, (...args: unknown[]) => take(host.call(method, args))] as const);
  return Object.fromEntries(calls) as unknown as ObjectClient;
}
