// Several directories can give a project the same name: worktrees, clones and unrelated folders. On a cluster of `nestor up`, none of them
// may use or delete unasked what another one has created. On servers, all clones deploy one project by design.
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { anonymousClaimName, ComposeError, isWithin, loadProject, objectName, type Project } from '#compose';
import { nameRisk, type Risk } from '#plans';
import {
  hasPods,
  isClaim,
  type LiveObject,
  originAnnotation,
  ProjectObjects,
  serviceOf,
  volumesByClaim,
} from '../state/project-objects';
import { describeProject, type Session } from '../state/session';
import {
  annotateDirectory,
  followDirectory,
  identifyDirectory,
  isSameDirectory,
  readDirectory,
  type WorkingDirectory,
} from '../state/working-directory';
import { findRoot, findWorktrees } from '../state/worktrees';
import { isDeclared, uses } from './removal';

const MAX_COPY_NAME_LENGTH = 30;

type Place = Pick<Session, 'objects' | 'copy' | 'source'>;

/** Another directory. It is `replaced` if it is gone, and a new one has its path. It is `unknown` if a version before 0.5.0 has written the object, and no worktree has its files. */
type Owner = { readonly state: 'present' | 'gone' | 'replaced'; readonly path: string } | { readonly state: 'unknown' };

interface Foreign {
  readonly object: LiveObject;
  readonly owner: Owner;
}

/**
 * For a command that starts services from the files. Any service can reach a database over the network, so all volumes and services
 * that the files declare count, and not only the selected ones.
 */
export function findTakeoverRisks(
  place: Place,
  project: Project,
  owned: readonly LiveObject[],
  { removeOrphans = false }: { readonly removeOrphans?: boolean } = {},
): Risk[] {
  // Files are known by their paths, so `up` would remove the other services of an earlier directory at this path.
  const isAffected = (one: LiveObject): boolean =>
    removeOrphans || isDeclared(one, project) || place.objects.isFromTheseFiles(one);
  const workloads = owned.filter((one) => hasPods(one) && isAffected(one));
  const foreign = selectEndangered(place, [...selectDeclaredClaims(project, owned), ...workloads]);
  const safeWay = place.copy
    ? 'Another name after --copy gives this directory a copy of its own'
    : `--copy ${suggestCopyName(project)} runs a separate copy`;
  const { declared = [], orphans = [] } = Object.groupBy(foreign, ({ object }) =>
    isClaim(object) || isDeclared(object, project) ? 'declared' : 'orphans',
  );
  const acts = [
    describeAct('use the data of', declared, isClaim),
    describeAct('replace', declared, hasPods),
    describeAct('remove', orphans, hasPods),
  ];
  return describeRisk(place, foreign, acts, safeWay);
}

/** For a command that removes these workloads, and deletes or replaces the data of these claims. */
export function findDeletionRisks(
  place: Place,
  doomed: readonly LiveObject[],
  verb: 'delete' | 'replace' = 'delete',
): Risk[] {
  const { objects, copy } = place;
  const all = selectEndangered(place, doomed);
  if (all.length === 0) return [];
  // The remains of a deleted directory are removed by name. With files that declare them, a script may take them for its own.
  const isNamed = copy
    ? copy.directory !== objects.directory?.path
    : objects.files === undefined && !declaresAny(place, doomed);
  const foreign = all.filter(({ owner }) => !isNamed || owner.state === 'present');
  const isPresent = foreign.some(({ owner }) => owner.state === 'present');
  const safeWay = isPresent ? 'If you mean to, run the command in that directory' : undefined;
  const acts = [describeAct(`${verb} the data of`, foreign, isClaim), describeAct('remove', foreign, hasPods)];
  return describeRisk(place, foreign, acts, safeWay);
}

/**
 * For a command that leaves these claims and workloads: a line for those of each other directory, and the rest.
 * Advice on how to remove something is only for the rest.
 */
export function separateKept(place: Place, kept: readonly LiveObject[]): { lines: string[]; own: LiveObject[] } {
  const foreign = selectForeign(place, kept);
  const lines = [...Map.groupBy(foreign, ({ owner }) => describeOwner(owner))].map(([owner, some]) => {
    const names = [nameObjects(some, hasPods), nameObjects(some, isClaim)].filter((one) => one !== undefined);
    return `Kept ${names.join(' and ')} of ${owner}`;
  });
  return { lines, own: kept.filter((one) => !foreign.some(({ object }) => object === one)) };
}

/**
 * Records the present path of each declared volume's directory. A volume stays with the directory that has created it for as long as that
 * exists, so one accepted command lets no later one delete it. Call it only when no risk of a takeover is open.
 */
export async function recordVolumeOwners(place: Place, project: Project, owned: readonly LiveObject[]): Promise<void> {
  const { objects } = place;
  const here = objects.directory;
  if (here === undefined) return;
  for (const claim of selectDeclaredClaims(project, owned)) {
    const other = findOtherOwner(place, here, claim);
    const owner = other?.state === 'present' ? identifyDirectory(other.path) : here;
    const recorded = readDirectory(claim);
    if (recorded?.path !== owner.path || recorded.id !== owner.id)
      await objects.patch(claim, { metadata: { annotations: annotateDirectory(owner) } });
  }
}

/** `fix-42` for the worktree `shop-fix-42` of the project `shop`, and for the folder `fix-42/shop`. */
export function suggestCopyName({ directory, name: project }: Project): string {
  const root = findRoot(directory) ?? directory;
  const isNamedAsProject = objectName(basename(root)) === objectName(project);
  const name = objectName(basename(isNamedAsProject ? dirname(root) : root));
  const prefix = `${objectName(project)}-`;
  const short = name.startsWith(prefix) ? name.slice(prefix.length) : name;
  return short.slice(0, MAX_COPY_NAME_LENGTH).replace(/-$/, '');
}

/** Whether this directory has valid files that declare one of the volumes, although the command has only named the project. */
function declaresAny({ source }: Place, objects: readonly LiveObject[]): boolean {
  try {
    const project = loadProject({ ...source, note: () => undefined }, [], { readsEnvFiles: false });
    return selectDeclaredClaims(project, objects).length > 0;
  } catch (error) {
    if (error instanceof ComposeError) return false;
    throw error;
  }
}

function selectDeclaredClaims(project: Project, owned: readonly LiveObject[]): LiveObject[] {
  const volumes = volumesByClaim(owned);
  const names = Object.values(project.volumes).flatMap(({ name, external }) => (external ? [] : [name]));
  const workloads = owned.filter((one) => hasPods(one) && isDeclared(one, project));
  const isExternal = (volume: string): boolean =>
    Object.values(project.volumes).some(({ name, external }) => external && name === volume);
  return owned.filter(isClaim).filter((claim) => {
    const volume = volumes.get(claim.metadata?.name ?? '') ?? '';
    const [service = ''] = volume.split(':');
    const isAnonymous = claim.metadata?.name === anonymousClaimName(volume);
    if (isAnonymous ? Object.hasOwn(project.services, service) : names.includes(volume)) return true;
    return !isExternal(volume) && workloads.some((workload) => uses(workload, claim));
  });
}

function selectEndangered(place: Place, affected: readonly LiveObject[]): Foreign[] {
  return place.objects.directory?.mayTakeOver === true ? [] : selectForeign(place, affected);
}

/** Services count only while somebody may miss them, and only if the command has not named the project or the copy. */
function selectForeign(place: Place, affected: readonly LiveObject[]): Foreign[] {
  const { objects, copy } = place;
  const here = objects.directory;
  if (here === undefined) return [];
  const countsServices = copy === undefined && objects.files !== undefined;
  return affected
    .filter((object) => isClaim(object) || (countsServices && hasPods(object)))
    .flatMap((object) => {
      const owner = findOtherOwner(place, here, object);
      return owner !== undefined && (isClaim(object) || owner.state === 'present') ? [{ object, owner }] : [];
    });
}

/** Undefined if the object is this directory's. */
function findOtherOwner({ objects, copy }: Place, here: WorkingDirectory, object: LiveObject): Owner | undefined {
  const recorded = readDirectory(object) ?? (copy && { path: copy.directory, id: copy.directoryId });
  if (recorded ? isSameDirectory(recorded, here) : hasFileIn(objects, here.path, object)) return undefined;
  // The record of a copy follows `git worktree move` over any distance.
  const ofCopy = copy?.directory !== here.path && existsSync(copy?.directory ?? '') ? copy?.directory : undefined;
  const path = (recorded ? followDirectory(recorded) : findWorktreeWithFile(objects, here, object)) ?? ofCopy;
  if (path !== undefined)
    return objects.files === undefined && isNear(here, path) ? undefined : { state: 'present', path };
  if (recorded === undefined) return { state: 'unknown' };
  return { state: existsSync(recorded.path) ? 'replaced' : 'gone', path: recorded.path };
}

/** A command that names the project may run in a folder of its directory, or above it in the same worktree. */
function isNear(here: WorkingDirectory, owner: string): boolean {
  const root = findRoot(here.path);
  if (root !== findRoot(owner)) return false;
  return (!here.hasFiles && isWithin(here.path, owner)) || (root !== undefined && isWithin(owner, here.path));
}

/** Versions before 0.5.0 have recorded only digests of the files' paths. An object without them belongs to every directory. */
function hasFileIn(objects: ProjectObjects, directory: string, object: LiveObject, given = objects.files): boolean {
  const origin = object.metadata?.annotations?.[originAnnotation] ?? '';
  if (origin === '' || origin === '-') return true;
  const present = existsSync(directory) ? readdirSync(directory).map((name) => join(directory, name)) : [];
  const { client, clock, project, namespace } = objects;
  return new ProjectObjects(client, clock, project, namespace, [...(given ?? []), ...present]).sharesFileWith(object);
}

function findWorktreeWithFile(objects: ProjectObjects, here: WorkingDirectory, object: LiveObject): string | undefined {
  return findWorktrees(here.path)
    ?.others.map((worktree) => worktree.translate(here.path))
    .find((directory) => hasFileIn(objects, directory, object, []));
}

function describeRisk(
  place: Place,
  foreign: readonly Foreign[],
  acts: readonly (string | undefined)[],
  safeWay: string | undefined,
): Risk[] {
  if (foreign.length === 0) return [];
  const owners = [...new Set(foreign.map(({ owner }) => describeOwner(owner)))].join(' and ');
  const harm = `This would ${acts.filter((act) => act !== undefined).join(' and ')} of ${describeProject(place)}`;
  return [
    {
      name: nameRisk('other-directory', place.objects.namespace),
      harm: `${harm}. ${foreign.length === 1 ? 'It belongs' : 'They belong'} to ${owners}`,
      safeWay,
      flag: place.copy === undefined ? '--no-copy' : undefined,
    },
  ];
}

function describeAct(verb: string, foreign: readonly Foreign[], isOfKind: typeof isClaim): string | undefined {
  const names = nameObjects(foreign, isOfKind);
  return names && `${verb} ${names}`;
}

/** `the volume "data"`, `the services "db", "web"`. Undefined if there is none. */
function nameObjects(foreign: readonly Foreign[], isOfKind: typeof isClaim): string | undefined {
  const objects = foreign.map(({ object }) => object).filter(isOfKind);
  if (objects.length === 0) return undefined;
  const names = new Set(objects.map((one) => `"${isClaim(one) ? one.metadata?.name : serviceOf(one)}"`));
  return `the ${objects.some(isClaim) ? 'volume' : 'service'}${names.size === 1 ? '' : 's'} ${[...names].join(', ')}`;
}

function describeOwner(owner: Owner): string {
  if (owner.state === 'unknown') return 'another directory, or this one before it was moved';
  if (owner.state === 'present') return `the directory ${owner.path}`;
  return `${owner.state === 'replaced' ? 'an earlier directory at' : 'the directory'} ${owner.path}, which was moved or deleted`;
}
