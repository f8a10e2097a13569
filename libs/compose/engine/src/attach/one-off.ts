// Turns a service and the flags of `run` into a pod.
import { randomBytes } from 'node:crypto';
import { type NetworkPolicy, type Pod, resources } from '#api';
import {
  labelValue,
  type Manifest,
  networkOwnerOf,
  objectName,
  oneOffLabel,
  overrideService,
  type Project,
  type ProjectOptions,
  roleLabel,
  serviceLabel,
  type ServicePlan,
} from '#compose';
import { annotatePins, type Pins, selectPins } from '#images/pins';
import { UserError } from '#machinery';
import { startOnAttachAnnotation } from '#pods';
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
  const { deploy, volumes = [], ports, ...original } = project.services[name] ?? {};
  const isNested = (path: string): boolean => volumes.some(({ target }) => path.startsWith(`${target}/`));
  const base = {
    ...original,
    'x-nestor': undefined,
    restart: 'no',
    scale: undefined,
    deploy: { resources: deploy?.resources, placement: deploy?.placement },
    healthcheck: { disable: true },
    ports: options.servicePorts === true ? ports : [],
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

/** Creates the pod. It lacks the service's label, so it is no replica and gets none of their traffic. */
export async function createOneOffPod(
  service: ServicePlan,
  pins: Pins,
  objects: ProjectObjects,
  isAttached: boolean,
): Promise<LiveObject> {
  const { client, namespace } = objects;
  const { metadata = {}, spec } = service.workload.spec?.template ?? {};
  const { [serviceLabel]: _, ...labels } = metadata.labels ?? {};
  const id = randomBytes(3).toString('hex');
  const name = `${objectName(service.name)}-run-${id}`;
  const matchLabels = { 'compose.nestor.dev/run': name };
  const policies: NetworkPolicy[] = service.objects.filter(({ kind }) => kind === 'NetworkPolicy');
  const secrets = service.objects.filter(saltOf);
  const isGated = policies.length + secrets.length > 0;
  const manifest: Manifest & Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace,
      labels: { ...labels, ...matchLabels, [roleLabel]: 'one-off', [oneOffLabel]: labelValue(service.name) },
      annotations: {
        ...metadata.annotations,
        ...annotatePins(selectPins(spec, pins)),
        ...(isAttached && { [startOnAttachAnnotation]: service.container.name }),
      },
    },
    spec: {
      ...spec,
      containers: spec?.containers.map((container) => ({ ...container, stdinOnce: isAttached })) ?? [],
      schedulingGates: isGated ? [{ name: 'compose.nestor.dev/policies' }] : undefined,
    },
  };
  await objects.apply(manifest);
  const pod = { ...(await client.get(resources.pods, { namespace, name })), kind: 'Pod' };
  // The pod gets its own copies of the service's policies and Secrets before it starts, and they are deleted with it.
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name, uid: pod.metadata?.uid ?? '' }];
  for (const policy of policies)
    await client.create(resources.networkPolicies, {
      metadata: { name: `${policy.metadata?.name}-run-${id}`, namespace, ownerReferences },
      spec: { ...policy.spec, podSelector: { matchLabels } },
    });
  for (const secret of secrets)
    await client.create(resources.secrets, {
      ...secret,
      metadata: { name: secret.metadata.name, namespace, ownerReferences },
    });
  if (isGated) await objects.patch(pod, { spec: { schedulingGates: null } });
  return pod;
}
