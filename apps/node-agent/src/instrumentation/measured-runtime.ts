import { type Clock } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type KubeletMetrics } from './kubelet-metrics';

/** Calls that are counted, with the names that the kubelet has for the calls of CRI. */
const operations: { readonly [Method in keyof ContainerRuntime]?: string } = {
  info: 'version',
  runSandbox: 'run_podsandbox',
  stopSandbox: 'stop_podsandbox',
  removeSandbox: 'remove_podsandbox',
  listSandboxes: 'list_podsandbox',
  createContainer: 'create_container',
  startContainer: 'start_container',
  stopContainer: 'stop_container',
  removeContainer: 'remove_container',
  listContainers: 'list_containers',
  containerStatus: 'container_status',
  updateResources: 'update_container',
  execSync: 'exec_sync',
  exec: 'exec',
  attach: 'attach',
  portForward: 'port_forward',
  stats: 'list_container_stats',
  podStats: 'list_podsandbox_stats',
  imageStatus: 'image_status',
  listImages: 'list_images',
  pullImage: 'pull_image',
  removeImage: 'remove_image',
};

type Call = (...given: unknown[]) => unknown;

/** The same runtime, whose calls are counted. */
export function measuredRuntime(
  runtime: ContainerRuntime,
  clock: Clock,
  metrics: Pick<KubeletMetrics, 'runtimeOperation'>,
): ContainerRuntime {
  const measure = (call: Call, type: string): Call => {
    return async (...given) => {
      const startedAt = clock.monotonic();
      let hasFailed = true;
      try {
        const result = await call.apply(runtime, given);
        hasFailed = false;
        return result;
      } finally {
        metrics.runtimeOperation(type, (clock.monotonic() - startedAt) / 1000, hasFailed);
      }
    };
  };
  const calls = new Map<PropertyKey, Call>();
  return new Proxy(runtime, {
    get(target, name) {
      const known = calls.get(name);
      if (known !== undefined) return known;
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      const type = operations[name as keyof ContainerRuntime];
      const call = type === undefined ? (value.bind(target) as Call) : measure(value as Call, type);
      calls.set(name, call);
      return call;
    },
  });
}
