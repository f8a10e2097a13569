/**
 * Every key of the Compose specification, with container-keys.ts. A key is honoured unless it is `needless`, `withoutEffect`, `hardening` or an `error`.
 * It is an error if ignoring it could do harm. Where only some values of a key can be honoured, the converter reports the others.
 */
import {
  containerKeys,
  fileReferences,
  limit,
  type mount,
  noGpus,
  noModels,
  podNetwork,
  preStartHook,
  windowsOnly,
} from './container-keys';
import {
  boolean,
  bytes,
  count,
  dictionary,
  duration,
  error,
  list,
  localPath,
  mapping,
  needless,
  number,
  oneOf,
  oneOrList,
  orList,
  orShort,
  replaced,
  scalar,
  text,
  type ValueOf,
  withoutEffect,
} from './shapes';
import { parsePortRange } from './short-syntax';
import {
  assignments,
  buildContext,
  buildContexts,
  command,
  extraHosts,
  healthTest,
  matching,
  names,
  oneOrMoreNames,
  only,
  portOrRange,
} from './values';

const notForBuilder = withoutEffect('Nestor does not pass it to the builder; build the image yourself if you need it');
const noRollback = withoutEffect('the first replica that fails stops an update, and a rollback is like an update');
const nodeBackOff = withoutEffect("the node's back-off decides when a container restarts");
const noDrivers = error('Nestor has no drivers or templates for configs and secrets; use file or environment');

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
  additional_contexts: buildContexts,
  cache_to: notForBuilder,
  entitlements: notForBuilder,
  isolation: windowsOnly,
  no_cache_filter: error('the stages would come from the cache; set no_cache'),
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
    limits: mapping({ cpus: number, memory: bytes, pids: limit }),
    reservations: mapping({ cpus: number, memory: bytes, devices: noGpus, generic_resources: noGpus }),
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

const dependency = mapping({
  condition: oneOf('service_started', 'service_healthy', 'service_completed_successfully'),
  required: boolean,
  restart: boolean,
});

/** A command in a running container. */
const execKeys = { command, user: text, working_dir: text, environment: assignments };

const noMorePrivileges = 'the command has the privileges of its container';
const likeContainer = withoutEffect(noMorePrivileges, 'false');

const watchRule = mapping(
  {
    path: localPath,
    action: oneOf('sync', 'restart', 'rebuild', 'sync+restart', 'sync+exec'),
    target: text,
    ignore: oneOrMoreNames,
    include: oneOrMoreNames,
    initial_sync: boolean,
    exec: mapping({ ...execKeys, privileged: likeContainer }, ['command']),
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

/** The keys that services and jobs have in common. */
const workloadKeys = {
  ...containerKeys,
  build: orShort(build, only('context', buildContext)),
  extends: orShort(mapping({ service: text, file: localPath }, ['service']), only('service', text)),
  profiles: names,
  stdin_open: boolean,
  tty: boolean,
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
  ports: list(portOrRange(port), (one) => [one.host_ip, one.published, one.target, one.protocol ?? 'tcp'].join()),
  expose: names,
};

export const serviceShape = mapping({
  ...workloadKeys,
  restart: matching(
    'no, always, on-failure[:N] or unless-stopped',
    /^(no|false|always|on-failure(:\d+)?|unless-stopped|)$/,
  ),
  scale: count,
  deploy,
  pre_start: list(preStartHook),
  // A `post_start` that lacks a privilege fails the command. Nothing reports the result of a `pre_stop`.
  post_start: list(mapping({ ...execKeys, privileged: likeContainer }, ['command'])),
  pre_stop: list(
    mapping(
      { ...execKeys, privileged: error(`${noMorePrivileges}; remove the key, or set it on the service`, 'false') },
      ['command'],
    ),
  ),
  container_name: text,
  links: names,
  external_links: withoutEffect('services of other projects have the name SERVICE.PROJECT'),
  // `up` shows no logs.
  attach: needless,
  develop: mapping({ watch: list(watchRule) }),
  provider: error('Nestor runs no provider plugins'),
  'x-nestor': mapping({
    domain: domains,
    redirect_from: domains,
    port: count,
    public: publicPorts,
    compression: boolean,
    max_body_size: bytes,
    timeout: duration,
    schedule: text,
    max_duration: duration,
  }),
});

const schedule = mapping(
  { cron: text, timezone: text, concurrency: oneOf('forbid', 'queue'), missed_fires: oneOf('one', 'skip') },
  ['cron'],
);
const triggers = mapping({
  manual: boolean,
  schedule: list(orShort(schedule, only('cron', text)), ({ cron }) => cron),
});

export const jobShape = mapping({ ...workloadKeys, triggers, 'x-nestor': mapping({ max_duration: duration }) });

/** `external: { name: … }` is the old way to write `name`. */
const external = orShort<boolean | { readonly name?: string }>(mapping({ name: text }), boolean);
const resource = { name: text, external, labels: assignments };

const network = mapping({
  ...resource,
  internal: boolean,
  attachable: boolean,
  driver: text,
  driver_opts: dictionary(text),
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
  jobs: dictionary(jobShape),
  networks: dictionary(network),
  volumes: dictionary(volume),
  configs: dictionary(config),
  secrets: dictionary(secret),
  models: noModels,
});

export type ComposeFile = ValueOf<typeof fileShape>;
/** A service, or with `triggers` a job. */
export type Service = ValueOf<typeof serviceShape> & {
  readonly triggers?: ValueOf<typeof triggers>;
  /** `x-nestor.max_duration`, which the converter moves here. */
  readonly maxDurationMs?: number;
};
export type Schedule = ValueOf<typeof schedule>;
export type PreStartHook = ValueOf<typeof preStartHook>;
export type Dependency = ValueOf<typeof dependency>;
export type WatchRule = ValueOf<typeof watchRule>;
export type Port = ValueOf<typeof port>;
export type Mount = ValueOf<typeof mount>;
export type FileReference = ValueOf<typeof fileReferences>[number];
export type Network = ValueOf<typeof network>;
export type Volume = ValueOf<typeof volume>;
/** A config or a secret. */
export type FileSource = ValueOf<typeof config>;
