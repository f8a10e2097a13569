import { type EmptyVariable, type Lookup } from './load/interpolate';
import {
  type Dependency,
  type FileSource,
  type Network,
  type PreStartHook,
  type Service,
  type Volume,
} from './load/keys';
import { type Dictionary } from './load/shapes';

/** A network, volume, config or secret, with the name that Docker gives it: `<project>_<key>` by default. */
export type Named<T> = Omit<T, 'name' | 'external'> & { readonly name: string; readonly external: boolean };

/** A project in the long syntax of the Compose specification. Paths are absolute, sizes in bytes, and durations in milliseconds. */
export interface Project {
  readonly name: string;
  readonly directory: string;
  /** Absolute paths, or `-` for standard input. Included and extended files are not listed. */
  readonly files: readonly string[];
  /** All services and jobs, also those of inactive profiles. A job has `triggers`. */
  readonly services: Dictionary<Service>;
  /** The services and jobs that the command is about. Each comes after those that it depends on. */
  readonly selected: readonly string[];
  readonly networks: Dictionary<Named<Network>>;
  readonly volumes: Dictionary<Named<Volume>>;
  readonly configs: Dictionary<Named<FileSource>>;
  readonly secrets: Dictionary<Named<FileSource>>;
  readonly lookup: Lookup;
  /** The results of `lookup` so far. */
  readonly variables: ReadonlyMap<string, string | undefined>;
  /** The variables without a value, except in services that are not selected. */
  readonly emptyVariables: readonly EmptyVariable[];
}

/** What `depends_on` names, and what `links`, `volumes_from` and shared namespaces imply. */
export function dependenciesOf(service: Service): Dictionary<Dependency> {
  const beforeColon = (text: string): string => text.split(':')[0] ?? '';
  const shared = [service.network_mode, service.ipc, service.pid].flatMap(
    (mode) => /^service:(.*)/.exec(mode ?? '')?.[1] ?? [],
  );
  const withVolumes = (service.volumes_from ?? []).filter((source) => !source.startsWith('container:'));
  return {
    ...Object.fromEntries(withVolumes.map((source) => [beforeColon(source), {}])),
    ...Object.fromEntries([...(service.links ?? []), ...shared].map((link) => [beforeColon(link), { restart: true }])),
    ...service.depends_on,
  };
}

/** The service whose network a service uses: itself, unless it has `network_mode: service:…`. */
export function networkOwnerOf(services: Project['services'], name: string): string {
  const chain = new Set<string>();
  let owner = name;
  while (!chain.has(owner)) {
    chain.add(owner);
    owner = /^service:(.*)/.exec(services[owner]?.network_mode ?? '')?.[1] ?? owner;
  }
  return owner;
}

/** The keys of the networks that a service is on. */
export function networksOf(service: Service): string[] {
  if (service.network_mode) return [];
  const keys = Object.keys(service.networks ?? {});
  return keys.length === 0 ? ['default'] : keys;
}

export function replicasOf({ scale, deploy }: Service): number {
  return scale ?? deploy?.replicas ?? 1;
}

export function isReplicated(service: Service): boolean {
  return replicasOf(service) > 1 || service.deploy?.mode === 'global';
}

/** A job without a schedule, which only `run` starts. */
export function isManualJob({ triggers }: Service = {}): boolean {
  return triggers !== undefined && !triggers.schedule?.length;
}

/** The top-level keys `services` and `jobs`. */
export function splitJobs(all: Dictionary<Service>): { services: Dictionary<Service>; jobs: Dictionary<Service> } {
  const { services = [], jobs = [] } = Object.groupBy(Object.entries(all), ([, one]) =>
    one.triggers ? 'jobs' : 'services',
  );
  return { services: Object.fromEntries(services), jobs: Object.fromEntries(jobs) };
}

/** `services.web` or `jobs.backup`, for messages. */
export function pathOf({ services }: Pick<Project, 'services'>, name: string): string {
  return `${services[name]?.triggers === undefined ? 'services' : 'jobs'}.${name}`;
}

/** The service, and its `pre_start` hooks with only the keys that they give. */
export function containersOf(service: Service): (Service | PreStartHook)[] {
  return [service, ...(service.pre_start ?? [])];
}

/** The keys of the volumes, configs or secrets that a service and its hooks mount. */
export function sourcesOf(service: Service, kind: 'volumes' | 'configs' | 'secrets'): string[] {
  return containersOf(service).flatMap((container) => (container[kind] ?? []).flatMap(({ source }) => source ?? []));
}
