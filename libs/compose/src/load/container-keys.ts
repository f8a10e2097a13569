// The keys that services, jobs and `pre_start` hooks have in common. See keys.ts.
import {
  boolean,
  bytes,
  count,
  dictionary,
  duration,
  error,
  fileMode,
  hardening,
  list,
  localPath,
  mapping,
  needless,
  number,
  oneOf,
  oneOrList,
  orList,
  orShort,
  refined,
  scalar,
  text,
  withoutEffect,
} from './shapes';
import { propagations } from './short-syntax';
import {
  assignments,
  command,
  extraHosts,
  matching,
  names,
  oneOrMoreNames,
  only,
  shortMount,
  withCleanPaths,
} from './values';

const noSuchSetting = withoutEffect('Kubernetes has no such setting for a container');
const useCpus = withoutEffect('Kubernetes has no such setting; use cpus');
const noSuchLimit = hardening('Kubernetes has no such limit for a container; remove the key to run without it');
/** 0 and -1 mean that there is none. */
export const limit = scalar('a whole number', (value) =>
  /^(-1|\d+)$/.test(value) ? Math.max(0, Number(value)) : undefined,
);
const noDevices = error('containers get no devices of the node; remove the key, or set privileged for all of them');
export const noGpus = error('containers get no GPUs; remove the key to run without one');
export const windowsOnly = withoutEffect('it is for Windows containers');
export const podNetwork = withoutEffect("pods get their addresses and interfaces from the cluster's network");
export const noModels = error('Nestor has no model runner; run the model as a service');

export const fileReferences = list(
  orShort(
    mapping({ source: text, target: text, mode: fileMode, uid: text, gid: text }, ['source']),
    only('source', text),
  ),
  ({ source, target }) => target ?? source,
);

export const mount = mapping(
  {
    type: oneOf('bind', 'volume', 'tmpfs', 'image', 'npipe', 'cluster'),
    source: text,
    target: text,
    read_only: boolean,
    consistency: needless,
    bind: mapping({
      create_host_path: boolean,
      propagation: oneOf(...propagations),
      recursive: hardening(
        'a bind mount includes the mounts below it; remove the key, or mount another path',
        'enabled',
      ),
      selinux: needless,
    }),
    volume: mapping({ nocopy: boolean, subpath: text, labels: withoutEffect('give the labels to a named volume') }),
    tmpfs: mapping({
      size: bytes,
      mode: withoutEffect('all users of the container can write to a tmpfs', 0o1777, 0o777),
    }),
    image: mapping({ subpath: text }),
    'x-nestor': mapping({ on_node: boolean, ephemeral: boolean }),
  },
  ['type', 'target'],
);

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
  use_service_name_alias: withoutEffect('the name resolves only in its own project, so it cannot collide', 'true'),
});

const envFile = mapping({ path: localPath, required: boolean, format: oneOf('raw') }, ['path']);

/** What each container of a pod has for itself. */
const ownKeys = {
  image: text,
  pull_policy: matching('a pull policy', /^(always|never|build|missing|if_not_present|refresh|daily|weekly|every_.+)$/),
  pull_refresh_after: withoutEffect('use pull_policy: always'),
  platform: text,
  entrypoint: command,
  command,
  working_dir: text,
  environment: assignments,
  env_file: oneOrList(list(orShort(envFile, only('path', localPath)), ({ path }) => path)),
  logging: mapping({
    driver: text,
    // The node rotates each log.
    options: needless,
  }),
  runtime: hardening("the container would run with the node's default runtime; remove the key", 'runc', 'crun', ''),
  models: noModels,

  // Files
  volumes: list(refined(orShort(mount, shortMount), withCleanPaths), ({ target }) => target),
  volumes_from: names,
  configs: fileReferences,
  secrets: fileReferences,
  tmpfs: oneOrMoreNames,
  shm_size: bytes,
  read_only: boolean,
  umask: hardening(
    "new files would get the permissions of 0022; call umask in the container's entrypoint",
    0o22,
    '0022',
    '022',
    '22',
  ),
  storage_opt: noSuchLimit,
  use_api_socket: error('pods get no access to the engine; mount its socket if you need that', 'false'),

  // Rights
  user: text,
  privileged: boolean,
  cap_add: names,
  cap_drop: names,
  security_opt: names,
  uts: noSuchSetting,
  cgroup: withoutEffect('each container has a cgroup namespace of its own', 'private'),
  userns_mode: hardening(
    "the container would run in the node's user namespace; remove the key, and set user",
    'host',
    '',
  ),
  devices: noDevices,
  device_cgroup_rules: noDevices,
  gpus: noGpus,
  credential_spec: windowsOnly,
  isolation: windowsOnly,

  // Resources
  cpus: number,
  mem_limit: bytes,
  mem_reservation: bytes,
  cpu_count: windowsOnly,
  cpu_percent: windowsOnly,
  cpu_period: count,
  cpu_quota: limit,
  cpu_rt_period: useCpus,
  cpu_rt_runtime: useCpus,
  cpu_shares: useCpus,
  cpuset: hardening('the container would run on all processors; use cpus', ''),
  blkio_config: noSuchLimit,
  cgroup_parent: noSuchSetting,
  mem_swappiness: noSuchSetting,
  memswap_limit: noSuchSetting,
  oom_kill_disable: noSuchSetting,
  oom_score_adj: noSuchSetting,
  pids_limit: limit,
  ulimits: withoutEffect("the container has the limits of the node's runtime"),

  // Network
  dns: withoutEffect("the cluster's DNS resolves all names"),
  domainname: withoutEffect('put the domain into hostname'),
  mac_address: podNetwork,
};

/** What decides the rights and the network of a whole pod. */
const podKeys = {
  hostname: text,
  networks: orList(dictionary(attachment), (name) => [name, {}]),
  network_mode: text,
  extra_hosts: extraHosts,
  dns_search: oneOrMoreNames,
  dns_opt: names,
  group_add: names,
  sysctls: assignments,
  ipc: text,
  pid: text,
};

/** What describes a pod, and how it ends. */
const podDetails = {
  init: boolean,
  labels: assignments,
  label_file: oneOrList(list(localPath)),
  annotations: assignments,
  stop_grace_period: duration,
  stop_signal: text,
};

export const containerKeys = { ...ownKeys, ...podKeys, ...podDetails };

const ofService = 'a hook has the setting of its service';
const notOfHook = error(`${ofService}; set it there, or make the hook a service that others wait for`);

export const preStartHook = mapping({
  ...ownKeys,
  ...(Object.fromEntries(Object.keys(podKeys).map((key) => [key, notOfHook])) as object),
  ...(Object.fromEntries(Object.keys(podDetails).map((key) => [key, withoutEffect(ofService)])) as object),
  per_replica: boolean,
});
