// The plan of a release, for people and for `-o json`. It names variables, and never their values.
import { type CronJob } from '#api';
import { type Manifest, objectId } from '#compose';
import { listOpenPorts } from '#compose/ports';
import { readPins, shortId, taggedName } from '#images/pins';
import { jsonEquals } from '#machinery';
import { hostsOf } from '../control/handover';
import { servicesIn } from '../control/removal';
import { containersOf, splitDigest } from '../state/image-facts';
import { asJob, hasPods, isCurrent, isScheduled, type LiveObject, serviceOf } from '../state/project-objects';
import { readVariables } from '../state/variables';

/** On a workload: the variables that were changed without a file, with commas between them. */
export const editedVariablesAnnotation = 'compose.nestor.dev/edited-variables';

export interface NameChanges {
  readonly added: readonly string[];
  readonly changed: readonly string[];
  readonly removed: readonly string[];
}

export interface ServiceChange {
  readonly service: string;
  /** `update` changes what needs no restart, such as the number of replicas. `run` is for a Job, and `schedule` for a new or changed CronJob. */
  readonly action: 'create' | 'replace' | 'update' | 'start' | 'run' | 'schedule' | 'remove' | 'keep';
  readonly schedule?: string;
  /** With their digests, as far as they are known. */
  readonly images: string;
  readonly previousImages?: string;
  readonly variables: NameChanges;
  /** The variables whose change in the dashboard this release undoes. */
  readonly undoes: readonly string[];
  /** Whether requests to it fail for a time. */
  readonly isUnavailable: boolean;
  /** Whether it is a Job whose present run is stopped. Absent otherwise. */
  readonly stopsRun?: true;
}

export interface ReleasePlan {
  readonly services: readonly ServiceChange[];
  readonly domains: Omit<NameChanges, 'changed'>;
  /** The ports that other machines can reach, such as `25/tcp of mail`. */
  readonly ports: Omit<NameChanges, 'changed'>;
}

interface ServiceFacts extends Pick<ServiceChange, 'action' | 'isUnavailable' | 'stopsRun'> {
  readonly workload: LiveObject;
}

export interface ChangeFacts {
  /** The workloads as they will be written, or as they are if they are removed. */
  readonly services: readonly ServiceFacts[];
  /** The manifests other than the services' workloads, such as Services, Secrets and CronJobs. */
  readonly objects: readonly Manifest[];
  readonly existing: readonly LiveObject[];
  readonly gone: readonly LiveObject[];
}

export function describeChanges({ services, objects, existing, gone }: ChangeFacts): ReleasePlan {
  const removed = gone
    .filter((one) => hasPods(one) && servicesIn(one).length > 0)
    .map((workload) => ({ workload, action: 'remove', isUnavailable: false }) as const);
  const scheduled = objects.filter(isScheduled).map((workload) => {
    const isKept = existing.some((live) => objectId(live) === objectId(workload) && isCurrent(live, workload));
    return { workload, action: isKept ? 'keep' : 'schedule', isUnavailable: false } as const;
  });
  const written = [...objects, ...services.map(({ workload }) => workload)];
  const ending = new Set([...gone, ...written].map(objectId));
  const afterwards = [...existing.filter((one) => !ending.has(objectId(one))), ...written];
  const all: ServiceFacts[] = [...services, ...scheduled, ...removed];
  return {
    services: all.map(({ workload, action, isUnavailable, stopsRun }) => {
      const live = existing.find((one) => objectId(one) === objectId(workload));
      const hasNewPods = live !== undefined && ['replace', 'run', 'schedule'].includes(action);
      const variables = hasNewPods
        ? compareVariables(readVariables(live, existing), readVariables(workload, [...objects, ...existing]))
        : { added: [], changed: [], removed: [] };
      const edited = live?.metadata?.annotations?.[editedVariablesAnnotation]?.split(',') ?? [];
      const stillEdited = workload.metadata?.annotations?.[editedVariablesAnnotation]?.split(',') ?? [];
      return {
        service: serviceOf(workload) ?? '',
        action,
        schedule: (workload as CronJob).spec?.schedule,
        images: formatImages(workload),
        previousImages: live && formatImages(live),
        variables,
        undoes: [...variables.added, ...variables.changed, ...variables.removed].filter(
          (one) => edited.includes(one) && !stillEdited.includes(one),
        ),
        isUnavailable,
        stopsRun,
      };
    }),
    domains: compareNames(hostsOf(existing), hostsOf(afterwards)),
    ports: compareNames(namePublicPorts(existing), namePublicPorts(afterwards)),
  };
}

function namePublicPorts(objects: readonly LiveObject[]): string[] {
  return [...new Set(objects.flatMap(listOpenPorts).map(({ service, port }) => `${port} of ${service}`))];
}

function compareNames(before: readonly string[], after: readonly string[]): Omit<NameChanges, 'changed'> {
  return { added: after.filter((one) => !before.includes(one)), removed: before.filter((one) => !after.includes(one)) };
}

/** A line for each service, and for the domains and public ports. */
export function formatChanges({ services, domains, ports }: ReleasePlan): string[] {
  return [
    ...services.flatMap((change) => [
      `${change.service} ${describeAction(change)}`,
      ...(change.stopsRun
        ? ['  it is still running; unless it ends first, the release stops it, which may leave its work half done']
        : []),
      ...formatNames('variable', change.variables).map((line) => `  ${line}`),
      ...change.undoes.map((name) => `  this undoes the change of ${name} that was made in the dashboard`),
    ]),
    ...formatNames('domain', domains),
    ...formatNames('public port', ports),
  ];
}

/** `shop (3f2a9c1b7d10), nginx:1.27 (a484819eb602)`, with the versions of uploads and the digests of other images. */
export function formatImages(workload: LiveObject): string {
  const { spec } = asJob(workload);
  const images = containersOf(spec?.template).map(({ image = '' }) => {
    const { name, digest = readPins(spec?.template).get(taggedName(image) ?? '') } = splitDigest(image);
    return digest === undefined ? name : `${name} (${shortId(digest)})`;
  });
  return [...new Set(images)].join(', ');
}

function describeAction({ action, schedule, images, previousImages, isUnavailable }: ServiceChange): string {
  const instead = previousImages === undefined || previousImages === images ? '' : ` instead of ${previousImages}`;
  const texts = {
    create: `starts with ${images}`,
    start: 'starts again',
    replace: `is replaced with ${images}${instead}, and ${isUnavailable ? 'is unavailable' : 'keeps serving'} meanwhile`,
    update: 'is updated without a restart',
    run: `runs ${previousImages === undefined ? '' : 'again '}with ${images}${instead}`,
    schedule: `runs with ${images}${instead} on the schedule ${schedule}`,
    remove: 'is removed',
    keep: 'is unchanged',
  };
  return texts[action] + (action === 'create' && isUnavailable ? '; requests to its domain fail meanwhile' : '');
}

function formatNames(noun: string, changes: Partial<NameChanges>): string[] {
  return Object.entries(changes)
    .filter(([, names]) => names.length > 0)
    .map(([how, names]) => `${how} ${noun}${names.length > 1 ? 's' : ''}: ${names.join(', ')}`);
}

function compareVariables(before: ReadonlyMap<string, string[]>, after: ReadonlyMap<string, string[]>): NameChanges {
  return {
    added: [...after.keys()].filter((name) => !before.has(name)),
    changed: [...after.keys()].filter((name) => before.has(name) && !jsonEquals(before.get(name), after.get(name))),
    removed: [...before.keys()].filter((name) => !after.has(name)),
  };
}
