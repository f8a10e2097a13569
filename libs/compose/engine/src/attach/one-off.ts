// Turns a service and the flags of `run` into a pod.
import { randomBytes } from 'node:crypto';
import { type Job } from '#api';
import {
  networkOwnerOf,
  objectName,
  overrideService,
  type Project,
  type ProjectOptions,
  selectOneOffPorts,
  type ServicePlan,
} from '#compose';
import { annotatePins, type Pins, selectPins } from '#images/pins';
import { UserError } from '#machinery';
import { startOnAttachAnnotation } from '#pods';
import { createLonePod } from '../control/lone-pod';
import { type LiveObject, type ProjectObjects } from '../state/project-objects';
import { saltOf } from '../up/private-values';
import { type UpOptions } from '../up/up-flags';
import { type ProcessOptions } from './exec';

export interface RunOptions extends Omit<UpOptions, 'waitTimeout'>, ProcessOptions {
  readonly rm?: boolean;
  readonly entrypoint?: string;
  readonly servicePorts?: boolean;
  readonly publish?: readonly string[];
  readonly volume?: readonly string[];
  readonly label?: readonly string[];
  readonly capAdd?: readonly string[];
  readonly capDrop?: readonly string[];
}

/** The project in which the service runs once, with the given command and flags. */
export function withOneOff(
  project: Project,
  name: string,
  command: readonly string[],
  options: RunOptions & { readonly hasTerminal: boolean },
  { cwd, note }: ProjectOptions,
): Project {
  if (networkOwnerOf(project.services, name) !== name)
    throw new UserError(`${name} shares the pod of another service, so it cannot run alone; use nestor compose exec`);
  const planned = project.services[name] ?? {};
  if (planned.triggers?.manual === false)
    throw new UserError(`the job ${name} has manual: false, so only its schedule starts it`);
  const { deploy, volumes = [], triggers, ...original } = planned;
  const isJob = triggers !== undefined || planned['x-nestor']?.schedule !== undefined;
  const isNested = (path: string): boolean => volumes.some(({ target }) => path.startsWith(`${target}/`));
  const base = {
    ...original,
    ...selectOneOffPorts(planned, options.servicePorts === true),
    // A service's limit is for its own command, and a job's for each run.
    maxDurationMs: isJob ? planned['x-nestor']?.max_duration : undefined,
    pre_start: undefined,
    restart: 'no',
    scale: undefined,
    deploy: { resources: deploy?.resources, placement: deploy?.placement },
    healthcheck: { disable: true },
    // The data in anonymous volumes belongs to the replicas. A nested one, such as node_modules, only uncovers the image's files.
    volumes: volumes.filter(({ type, source, target }) => type !== 'volume' || source || isNested(target)),
    ...((command.length > 0 || options.entrypoint !== undefined) && { command: [...command] }),
    ...(options.detach !== true && { stdin_open: true, tty: options.hasTerminal }),
  };
  const withValue = (entry: string): string[] => {
    if (entry.includes('=')) return [entry];
    return project.lookup(entry) === undefined ? [] : [`${entry}=${project.lookup(entry)}`];
  };
  const keys = {
    entrypoint: options.entrypoint,
    user: options.user,
    working_dir: options.workdir,
    environment: options.env?.flatMap(withValue),
    labels: options.label,
    ports: options.publish,
    volumes: options.volume,
    cap_add: options.capAdd,
    cap_drop: options.capDrop,
  };
  const service = overrideService(base, keys, cwd, note);
  for (const { type, source } of service.volumes ?? [])
    if (type === 'volume' && source && project.volumes[source] === undefined)
      throw new UserError(`the volume ${source} is not defined; add it under the top-level key "volumes"`);
  // The services that use this one's network stay with its replica.
  const selected = project.selected.filter((one) => one === name || networkOwnerOf(project.services, one) !== name);
  return { ...project, selected, services: { ...project.services, [name]: service } };
}

export function createOneOffPod(
  service: ServicePlan,
  pins: Pins,
  objects: ProjectObjects,
  isAttached: boolean,
): Promise<LiveObject> {
  const { template: { metadata = {}, spec } = {}, activeDeadlineSeconds } = (service.workload as Job).spec ?? {};
  const annotations = {
    ...metadata.annotations,
    ...annotatePins(selectPins(spec, pins)),
    ...(isAttached && { [startOnAttachAnnotation]: service.container.name }),
  };
  const containers = spec?.containers.map((container) => ({ ...container, stdinOnce: isAttached })) ?? [];
  return createLonePod(objects, {
    name: `${objectName(service.name)}-run-${randomBytes(3).toString('hex')}`,
    service: service.name,
    role: 'one-off',
    metadata: { labels: metadata.labels, annotations },
    spec: { ...spec, containers, activeDeadlineSeconds },
    policies: service.objects.filter(({ kind }) => kind === 'NetworkPolicy'),
    secrets: service.objects.filter(saltOf),
  });
}
