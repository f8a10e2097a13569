/**
 * Every key of the Compose specification. A key is honoured unless it is a `warning` or an `error`. Where only some values of a key
 * can be honoured, the converter reports the others.
 */
import {
  boolean,
  bytes,
  count,
  dictionary,
  duration,
  error,
  fileMode,
  list,
  localPath,
  mapping,
  number,
  oneOf,
  oneOrList,
  orList,
  orShort,
  refined,
  replaced,
  scalar,
  type Shape,
  text,
  type ValueOf,
  withoutEffect,
} from './shapes';
import { parsePortRange, propagations } from './short-syntax';
import {
  assignments,
  buildContext,
  command,
  extraHosts,
  healthTest,
  names,
  oneOrMoreNames,
  portOrRange,
  shortMount,
  withCleanPaths,
} from './values';

const noSuchSetting = withoutEffect('Kubernetes has no such setting for a container');
const useCpus = withoutEffect('Kubernetes has no such setting; use cpus');
const windowsOnly = withoutEffect('it is for Windows containers');
const podNetwork = withoutEffect("pods get their addresses and interfaces from the cluster's network");
const notForBuilder = withoutEffect('Nestor does not pass it to the builder; build the image yourself if you need it');
const noDevices = withoutEffect('the container gets no devices of the node, unless it is privileged');
const noRollback = withoutEffect('a failed update stops, and is not rolled back');
const nodeBackOff = withoutEffect("the node's back-off decides when a container restarts");
const noModels = error('Nestor has no model runner; run the model as a service');
const noDrivers = error('Nestor has no drivers or templates for configs and secrets; use file or environment');

/** The short syntax of a mapping, which is the value of one of its keys. */
function only<K extends string, T>(key: K, value: Shape<T>): Shape<Record<K, T>> {
  return { decode: (node, context) => ({ [key]: value.decode(node, context) }) as Record<K, T> };
}

function matching(expected: string, pattern: RegExp): Shape<string> {
  return scalar(expected, (value) => (pattern.test(value) ? value : undefined));
}

const fileOwner = withoutEffect('the file belongs to root, and all users can read it');
const fileReferences = list(
  orShort(
    mapping({ source: text, target: text, mode: fileMode, uid: fileOwner, gid: fileOwner }, ['source']),
    only('source', text),
  ),
  ({ source, target }) => target ?? source,
);

const build = mapping({
  context: buildContext,
  dockerfile: text,
  dockerfile_inline: text,
  args: assignments,
  labels: assignments,
  target: text,
  tags: names,
  network: text,
  no_cache: boolean,
  pull: boolean,
  cache_from: names,
  extra_hosts: extraHosts,
  shm_size: bytes,
  secrets: fileReferences,
  additional_contexts: notForBuilder,
  cache_to: notForBuilder,
  entitlements: notForBuilder,
  isolation: windowsOnly,
  no_cache_filter: notForBuilder,
  platforms: notForBuilder,
  privileged: notForBuilder,
  provenance: notForBuilder,
  sbom: notForBuilder,
  ssh: notForBuilder,
  ulimits: notForBuilder,
});

const deploy = mapping({
  mode: oneOf('replicated', 'global', 'replicated-job', 'global-job'),
  replicas: count,
  labels: assignments,
  endpoint_mode: oneOf('vip', 'dnsrr'),
  resources: mapping({
    limits: mapping({ cpus: number, memory: bytes, pids: noSuchSetting }),
    reservations: mapping({ cpus: number, memory: bytes, devices: noDevices, generic_resources: noDevices }),
  }),
  placement: mapping({
    constraints: list(text),
    preferences: list(mapping({ spread: text }, ['spread'])),
    max_replicas_per_node: count,
  }),
  restart_policy: mapping({
    condition: oneOf('none', 'no', 'on-failure', 'any', 'always', 'unless-stopped'),
    max_attempts: count,
    delay: nodeBackOff,
    window: nodeBackOff,
  }),
  update_config: mapping({
    parallelism: count,
    delay: duration,
    order: oneOf('stop-first', 'start-first'),
    failure_action: oneOf('pause', 'continue', 'rollback'),
    monitor: noRollback,
    max_failure_ratio: noRollback,
  }),
  rollback_config: noRollback,
});

const port = mapping(
  {
    target: count,
    published: scalar('a port or a range', (value) => (value === '' || parsePortRange(value) ? value : undefined)),
    host_ip: text,
    protocol: oneOf('tcp', 'udp', 'sctp'),
    mode: oneOf('ingress', 'host'),
    name: text,
    app_protocol: text,
    'x-nestor': mapping({ public: boolean }),
  },
  ['target'],
);

const mount = mapping(
  {
    type: oneOf('bind', 'volume', 'tmpfs', 'image', 'npipe', 'cluster'),
    source: text,
    target: text,
    read_only: boolean,
    consistency: withoutEffect('mounts are always consistent'),
    bind: mapping({
      create_host_path: boolean,
      propagation: oneOf(...propagations),
      recursive: noSuchSetting,
      selinux: withoutEffect('files keep their SELinux labels'),
    }),
    volume: mapping({ nocopy: boolean, subpath: text, labels: withoutEffect('give the labels to a named volume') }),
    tmpfs: mapping({ size: bytes, mode: withoutEffect('all users can write to a tmpfs') }),
    image: mapping({ subpath: text }),
    'x-nestor': mapping({ on_node: boolean }),
  },
  ['type', 'target'],
);

const likeContainer = withoutEffect("the hook runs with the container's own settings");
const hooks = list(
  mapping(
    { command, user: likeContainer, privileged: likeContainer, working_dir: likeContainer, environment: likeContainer },
    ['command'],
  ),
);

const dependency = mapping({
  condition: oneOf('service_started', 'service_healthy', 'service_completed_successfully'),
  required: boolean,
  restart: boolean,
});

const attachment = mapping({
  aliases: names,
  driver_opts: podNetwork,
  gw_priority: podNetwork,
  interface_name: podNetwork,
  ipv4_address: podNetwork,
  ipv6_address: podNetwork,
  link_local_ips: podNetwork,
  mac_address: podNetwork,
  priority: podNetwork,
});

const envFile = mapping({ path: localPath, required: boolean, format: oneOf('raw') }, ['path']);

const watchRule = mapping(
  {
    path: localPath,
    action: oneOf('sync', 'restart', 'rebuild', 'sync+restart', 'sync+exec'),
    target: text,
    ignore: oneOrMoreNames,
    include: oneOrMoreNames,
    initial_sync: boolean,
    exec: mapping({ command, user: text, working_dir: text, environment: assignments, privileged: likeContainer }, [
      'command',
    ]),
  },
  ['path', 'action'],
);

const domain = matching(
  'a domain in lower case, such as shop.example.com or xn--bcher-kva.de, without wildcards',
  /^[a-z0-9-]+(\.[a-z0-9-]+)+$/,
);
/** A file for staging must not inherit the domains of production. */
const domains = replaced(oneOrList(list<string>(domain, (name) => name)));

/** All published ports of a service, none, or those with the given numbers. A later file replaces the value. */
const publicPorts = orShort<boolean | number[]>(replaced(list<number>(count)), boolean);

export const serviceShape = mapping({
  // What runs
  image: text,
  build: orShort(build, only('context', buildContext)),
  pull_policy: matching('a pull policy', /^(always|never|build|missing|if_not_present|refresh|daily|weekly|every_.+)$/),
  pull_refresh_after: withoutEffect('use pull_policy: always'),
  platform: withoutEffect('nodes run the image of their own platform; only a build uses it'),
  entrypoint: command,
  command,
  working_dir: text,
  environment: assignments,
  env_file: oneOrList(list(orShort(envFile, only('path', localPath)), ({ path }) => path)),
  init: boolean,
  stdin_open: boolean,
  tty: boolean,
  labels: assignments,
  label_file: oneOrList(list(localPath)),
  annotations: assignments,
  extends: orShort(mapping({ service: text, file: localPath }, ['service']), only('service', text)),
  profiles: names,
  attach: withoutEffect('up shows no logs; use nestor compose logs'),
  develop: mapping({ watch: list(watchRule) }),
  logging: withoutEffect("the node keeps the container's log"),
  runtime: withoutEffect("the container runs with the node's default runtime"),
  provider: error('Nestor runs no provider plugins'),
  models: noModels,

  // Start, health and end
  depends_on: orList<Dependency>(dictionary(dependency), (name) => [
    name,
    { condition: 'service_started', required: true },
  ]),
  healthcheck: mapping({
    test: healthTest,
    disable: boolean,
    interval: duration,
    timeout: duration,
    retries: count,
    start_period: duration,
    start_interval: duration,
  }),
  restart: matching(
    'no, always, on-failure[:N] or unless-stopped',
    /^(no|false|always|on-failure(:\d+)?|unless-stopped|)$/,
  ),
  scale: count,
  deploy,
  pre_start: list(
    mapping({
      command,
      image: text,
      working_dir: text,
      environment: assignments,
      user: text,
      privileged: boolean,
      per_replica: boolean,
    }),
  ),
  post_start: hooks,
  pre_stop: hooks,
  stop_grace_period: duration,
  stop_signal: withoutEffect("the container gets its image's stop signal"),

  // Network
  'x-nestor': mapping({
    domain: domains,
    redirect_from: domains,
    port: count,
    public: publicPorts,
    compression: boolean,
    max_body_size: bytes,
    timeout: duration,
    schedule: text,
  }),
  container_name: text,
  hostname: text,
  links: names,
  networks: orList(dictionary(attachment), (name) => [name, {}]),
  network_mode: text,
  ports: list(portOrRange(port), (one) => [one.host_ip, one.published, one.target, one.protocol ?? 'tcp'].join()),
  expose: names,
  extra_hosts: extraHosts,
  dns_search: oneOrMoreNames,
  dns_opt: names,
  dns: withoutEffect("the cluster's DNS resolves all names"),
  domainname: withoutEffect('put the domain into hostname'),
  external_links: withoutEffect('services of other projects have the name SERVICE.PROJECT'),
  mac_address: podNetwork,

  // Files
  volumes: list(refined(orShort(mount, shortMount), withCleanPaths), ({ target }) => target),
  volumes_from: names,
  configs: fileReferences,
  secrets: fileReferences,
  tmpfs: oneOrMoreNames,
  shm_size: bytes,
  read_only: boolean,
  storage_opt: noSuchSetting,
  use_api_socket: error('pods get no access to the engine; mount its socket if you need that'),

  // Rights
  user: text,
  group_add: names,
  privileged: boolean,
  cap_add: names,
  cap_drop: names,
  security_opt: names,
  sysctls: assignments,
  ipc: text,
  pid: text,
  uts: noSuchSetting,
  cgroup: noSuchSetting,
  userns_mode: withoutEffect("the container runs in the node's user namespace"),
  devices: noDevices,
  device_cgroup_rules: noDevices,
  gpus: noDevices,
  credential_spec: windowsOnly,
  isolation: windowsOnly,

  // Resources
  cpus: number,
  mem_limit: bytes,
  mem_reservation: bytes,
  cpu_count: useCpus,
  cpu_percent: useCpus,
  cpu_period: useCpus,
  cpu_quota: useCpus,
  cpu_rt_period: useCpus,
  cpu_rt_runtime: useCpus,
  cpu_shares: useCpus,
  cpuset: useCpus,
  blkio_config: noSuchSetting,
  cgroup_parent: noSuchSetting,
  mem_swappiness: noSuchSetting,
  memswap_limit: noSuchSetting,
  oom_kill_disable: noSuchSetting,
  oom_score_adj: noSuchSetting,
  pids_limit: noSuchSetting,
  ulimits: withoutEffect("the container has the limits of the node's runtime"),
});

/** `external: { name: … }` is the old way to write `name`. */
const external = orShort<boolean | { readonly name?: string }>(mapping({ name: text }), boolean);
const resource = { name: text, external, labels: assignments };

const network = mapping({
  ...resource,
  internal: boolean,
  attachable: boolean,
  driver: text,
  driver_opts: podNetwork,
  enable_ipv4: podNetwork,
  enable_ipv6: podNetwork,
  ipam: podNetwork,
});
const volume = mapping({
  ...resource,
  driver: text,
  driver_opts: dictionary(text),
  'x-nestor': mapping({ class: text, size: bytes }),
});
const fileSource = { ...resource, file: localPath, environment: text, template_driver: noDrivers };
const config = mapping({ ...fileSource, content: text });
const secret = mapping({ ...fileSource, driver: noDrivers, driver_opts: noDrivers });

const paths = oneOrList(list(localPath));
const include = mapping({ path: paths, project_directory: localPath, env_file: paths }, ['path']);

export const fileShape = mapping({
  // All versions of the format are read alike.
  version: text,
  name: text,
  include: list(orShort(include, only('path', paths))),
  services: dictionary(serviceShape),
  networks: dictionary(network),
  volumes: dictionary(volume),
  configs: dictionary(config),
  secrets: dictionary(secret),
  models: noModels,
});

export type ComposeFile = ValueOf<typeof fileShape>;
export type Service = ValueOf<typeof serviceShape>;
export type Dependency = ValueOf<typeof dependency>;
export type WatchRule = ValueOf<typeof watchRule>;
export type Port = ValueOf<typeof port>;
export type Mount = ValueOf<typeof mount>;
export type FileReference = ValueOf<typeof fileReferences>[number];
export type Network = ValueOf<typeof network>;
export type Volume = ValueOf<typeof volume>;
/** A config or a secret. */
export type FileSource = ValueOf<typeof config>;
