// Copies Docker's volumes into claims. The files arrive in a directory of the claim, and take their place only when all are there.
import { randomUUID } from 'node:crypto';
import { PassThrough, Readable } from 'node:stream';
import { type PersistentVolumeClaim, resources } from '#api';
import {
  anonymousClaimName,
  claimNameOf,
  convertProject,
  type Project,
  roleLabel,
  type ServicePlan,
  throwAll,
} from '#compose';
import { readTar, type TarHeader } from '#images/tar';
import { errorMessage, formatBytes, parseQuantity, quantityToNumber, UserError } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { isPodTerminal } from '#pods';
import { findDeletionRisks } from '../control/directory-risks';
import { uses } from '../control/removal';
import { claimsOf, importAnnotation } from '../state/import-state';
import { ensureNamespace } from '../state/namespace';
import { findNodePaths } from '../state/node-paths';
import { Observer } from '../state/observer';
import { type LivePod } from '../state/pod-state';
import { isClaim, type LiveObject, volumesByClaim } from '../state/project-objects';
import { imageIdsOf } from '../state/revisions';
import { planDialog, type Session } from '../state/session';
import { describeLimits, describeTarget } from '../state/target';
import { buildImages } from '../up/build-images';
import { VolumeCopier } from '../up/copy-volumes';
import { ContainerFiles } from './container-files';
import { listDockerVolumes, readDockerVolume, requireIdleVolume } from './docker-volumes';

export interface ImportOptions extends PlanFlags {
  readonly overwrite?: boolean;
  /** Replaces the service's image in the pod that writes the files. */
  readonly image?: string;
}

interface VolumeImport {
  /** The key under `volumes`, or `SERVICE:PATH`. */
  readonly key: string;
  /** The name in Docker. */
  readonly source: string;
  readonly claim: LiveObject & { readonly metadata: { readonly name: string } };
  readonly service: ServicePlan;
}

const POD_START_MS = 600_000;
/** Larger IDs need an extension of the format, which BusyBox's tar skips. */
const MAX_PLAIN_TAR_ID = 2_097_151;
const POD_LIFETIME_SECONDS = 86_400;
const role = 'volume-import';
const mountPath = '/nestor-volume';
const staging = `${mountPath}/.nestor-import`;

const forEachEntry = (directory: string, command: string): string => `
for entry in ${directory}/* ${directory}/.[!.]* ${directory}/..?*; do
  if [ "$entry" != ${staging} ] && { [ -e "$entry" ] || [ -L "$entry" ]; }; then ${command}; fi
done`;
const scripts = {
  isEmpty: forEachEntry(mountPath, `[ "$entry" = ${mountPath}/lost+found ] || exit 1`),
  receive: `rm -rf ${staging}; mkdir -m 700 ${staging}; tar -xpf - --numeric-owner -C ${staging}; cat >/dev/null`,
  // Takes a format of `stat`, and reads pairs of lines: a path, and what `stat` must print.
  compare: `while IFS= read -r path && read -r text; do [ "$(stat -c "$0" "${staging}/$path")" = "$text" ] || exit 1; done`,
  replace: `chown "$(stat -c %u:%g ${staging}/volume)" ${mountPath}; chmod "00$(stat -c %a ${staging}/volume)" ${mountPath}
    ${forEachEntry(mountPath, 'rm -rf "$entry"')}
    ${forEachEntry(`${staging}/volume`, `mv "$entry" ${mountPath}`)}
    rm -r ${staging}; sync -f ${mountPath}`,
};

/** Checks all volumes before it copies the first. After an interruption, another call copies the remaining ones. */
export function importVolumes(
  session: Session,
  project: Project,
  named: readonly string[],
  options: ImportOptions,
): Promise<void> {
  return runPlan(planDialog(session), options, {
    collect: () => collectImports(session, project, named),
    plan: ({ imports, liveClaims }) => {
      const replaced = options.overwrite ? liveClaims : [];
      return {
        kind: 'import-volumes',
        lines: imports.map(
          ({ source, claim }) => `Copies Docker's volume ${source} into the claim ${claim.metadata.name}.`,
        ),
        // Even without --overwrite, the import fills a claim that is empty.
        risks: findDeletionRisks(session, liveClaims, 'replace'),
        deletes: replaced.map(({ metadata }) => ({ what: `the files that the claim ${metadata?.name} has now` })),
        keeps: ["Docker's volumes"],
        reliesOn: replaced.map(({ metadata }) => metadata?.uid),
        question: replaced.length > 0 ? 'Replace these files?' : undefined,
      };
    },
    apply: (_, facts) => copyVolumes(session, facts, options),
    isQuiet: true,
  });
}

async function collectImports(session: Session, project: Project, named: readonly string[]) {
  const existing = await session.objects.owned();
  const { plan, imports } = await planImports(session, project, existing, named);
  const found = await Promise.all(imports.map(({ claim }) => session.objects.find(claim.kind, claim.metadata.name)));
  return { existing, plan, imports, liveClaims: found.filter((claim) => claim !== undefined) };
}

async function copyVolumes(
  session: Session,
  { existing, plan, imports }: Awaited<ReturnType<typeof collectImports>>,
  options: ImportOptions,
): Promise<void> {
  const { cluster, objects, reporter } = session;
  const pending: (VolumeImport & { isNew: boolean })[] = [];
  // These are the pods of an interrupted import.
  await objects.remove(existing.filter(({ metadata }) => metadata?.labels?.[roleLabel] === role));
  for (const one of imports) {
    const live = await objects.find(one.claim.kind, one.claim.metadata.name);
    if (live?.metadata?.annotations?.[importAnnotation] === 'complete' && !options.overwrite) {
      reporter.say(`Volume ${one.key} was imported before; --overwrite copies it again`);
      continue;
    }
    throwAll(plan.externals.filter(({ name }) => !live && name === one.claim.metadata.name).map(({ error }) => error));
    await Promise.all([requireIdleVolume(one.source), requireIdleClaim(session, one)]);
    pending.push({ ...one, isNew: live === undefined });
  }
  await ensureNamespace(objects, plan.namespace);
  for (const claim of plan.objects.filter(isClaim)) await objects.check(claim);
  const deployed = new Map(existing.flatMap(imageIdsOf));
  const unbuilt = pending.map(({ service }) => service).filter(({ name, build }) => build && !deployed.has(name));
  const build = { cluster, reporter, namespace: objects.namespace, isForced: false, runningIds: new Set<string>() };
  if (unbuilt.length > 0 && options.image === undefined) await buildImages(unbuilt, build);
  for (const claim of plan.objects.filter(isClaim)) await objects.apply(claim);

  // A claim with data stays usable until its replacement has arrived.
  const empty = pending.filter(({ isNew }) => isNew);
  const testEmpty = (files: ContainerFiles) => files.run(['sh', '-c', scripts.isEmpty], { highestExitCode: 1 });
  for (const one of pending.filter(({ isNew }) => !isNew)) {
    if ((await withClaim(session, one, options, testEmpty)) === 0) empty.push(one);
    else if (!options.overwrite)
      throw new UserError(
        `the volume ${one.key} has data in the cluster; add --overwrite to replace it, or name other volumes`,
      );
  }
  for (const one of empty) await setState(session, one, 'incomplete');
  for (const one of pending) await withClaim(session, one, options, (files, pod) => copy(session, one, files, pod));
}

async function planImports(
  { cluster, objects, reporter }: Session,
  project: Project,
  existing: readonly LiveObject[],
  named: readonly string[],
) {
  const machine = { ...(await describeTarget(cluster, objects.namespace)), ...(await describeLimits(objects)) };
  if (machine.isSimulated) throw new UserError('the pods of this cluster are simulated, so its volumes hold no files');
  const { names, anonymous } = await listDockerVolumes(project.name);
  const pathsOf = (name: string) => anonymous.filter(({ service }) => service === name).map(({ path }) => path);
  const imageVolumes = cluster.local && new Map(project.selected.map((name) => [name, pathsOf(name)]));
  const claims = volumesByClaim(existing);
  const target = { ...machine, claims, imageVolumes, nodePaths: (await findNodePaths(objects, existing)).paths };
  const plan = convertProject({ project, target, note: reporter.note });
  const sources = new Map(Object.entries(project.volumes).map(([key, { name }]) => [key, name]));
  for (const { service, path, name } of anonymous) sources.set(`${service}:${path}`, name);
  const imports: VolumeImport[] = [];
  for (const key of new Set(named.length > 0 ? named : sources.keys())) {
    const source = sources.get(key);
    if (source === undefined)
      throw new UserError(`no such volume: ${key}; there are ${[...sources.keys()].join(', ') || 'none'}`);
    const name = key.includes(':') ? anonymousClaimName(key) : claimNameOf(project, key, claims);
    const service = plan.services.find(({ workload }) => claimsOf(workload).includes(name));
    const claim = { kind: 'PersistentVolumeClaim', metadata: { name } };
    const problem = service ? `Docker has no volume ${source}` : 'no active service mounts it as a claim';
    if (service && names.includes(source)) imports.push({ key, source, claim, service });
    else if (named.length > 0) throw new UserError(`cannot import ${key}: ${problem}`);
    else reporter.note(undefined, `${key} is not imported: ${problem}`);
  }
  if (imports.length === 0) throw new UserError(`Docker has no volumes of ${project.name} to import`);
  return { plan, imports };
}

async function copy(session: Session, volume: VolumeImport, files: ContainerFiles, pod: LivePod): Promise<void> {
  session.reporter.say(`Copying Docker's volume ${volume.source}`);
  let bytes: number;
  try {
    bytes = await readDockerVolume(volume.source, (archive) => receive(session, volume, files, archive));
    await requireIdleClaim(session, volume, pod);
  } catch (error) {
    await files.run(['rm', '-rf', staging]).catch((other: unknown) => session.reporter.sayProblem(errorMessage(other)));
    throw error;
  }
  await setState(session, volume, 'incomplete');
  await files.run(['sh', '-ec', scripts.replace]);
  await setState(session, volume, 'complete');
  session.reporter.say(`Volume ${volume.key} imported: ${formatBytes(bytes)}`);
  await reportOverfull(session, volume, bytes);
}

/** A local volume takes more than its size, so the copy succeeds. Docker tells the size of a volume only by sending it. */
async function reportOverfull({ objects, reporter }: Session, { key, claim }: VolumeImport, bytes: number) {
  const { name } = claim.metadata;
  const live = (await objects.find(claim.kind, name)) as PersistentVolumeClaim | undefined;
  const size = live?.spec?.resources?.requests?.['storage'];
  if (size === undefined || bytes <= quantityToNumber(parseQuantity(size))) return;
  const problem = `${key} has ${formatBytes(bytes)} in a claim of ${size}, so its services are stopped when the disk is nearly full`;
  reporter.note(undefined, `${problem}; raise requests.storage with kubectl -n ${objects.namespace} edit pvc ${name}`);
}

/**
 * BusyBox's tar silently cuts off files of 8 GiB or more, and skips owners that it cannot set. So this checks the size of the
 * largest file, and one file of each owner.
 * Resolves with the bytes of all files.
 */
async function receive({ reporter }: Session, { key }: VolumeImport, files: ContainerFiles, archive: Readable) {
  const [stdin, inspected] = [archive.pipe(new PassThrough()), archive.pipe(new PassThrough())];
  const owners = new Map<string, string>();
  let largest: TarHeader | undefined;
  let bytes = 0;
  const inspect = async (): Promise<void> => {
    for await (const { header } of readTar(inspected)) {
      bytes += header.size;
      if (header.type === 'symlink' || header.path.includes('\n')) continue;
      owners.set(`${header.uid}:${header.gid}`, header.path);
      if (header.size > (largest?.size ?? 0)) largest = header;
    }
  };
  await Promise.all([files.run(['sh', '-ec', scripts.receive], { stdin }), inspect()]);
  const differs = async (format: string, samples: [text: string, path: string][]): Promise<boolean> => {
    const lines = Readable.from(samples.map(([text, path]) => Buffer.from(`${path}\n${text}\n`, 'latin1')));
    return (await files.run(['sh', '-c', scripts.compare, format], { stdin: lines, highestExitCode: 1 })) === 1;
  };
  if (largest !== undefined && (await differs('%s', [[String(largest.size), largest.path]])))
    throw new UserError(`the image's tar has cut off a file of ${key}; add --image debian`);
  if (!(await differs('%u:%g', [...owners]))) return bytes;
  // If small IDs are lost too, the cluster has no such users, so no container can run as one of them either.
  const smallOwners = [...owners].filter(([owner]) => owner.split(':').every((id) => Number(id) <= MAX_PLAIN_TAR_ID));
  if (!(await differs('%u:%g', smallOwners)))
    throw new UserError(
      `files of ${key} would lose their owners, whose IDs are above ${MAX_PLAIN_TAR_ID}; add --image debian. A cluster without root also needs these IDs among its subordinate IDs`,
    );
  reporter.note(
    undefined,
    `files of ${key} have lost their owners, because the cluster lacks subordinate IDs for them`,
  );
  return bytes;
}

function setState({ objects }: Session, { claim }: VolumeImport, state: 'incomplete' | 'complete'): Promise<void> {
  return objects.patch(claim, { metadata: { annotations: { [importAnnotation]: state } } });
}

async function requireIdleClaim({ objects }: Session, { key, claim }: VolumeImport, own?: LivePod): Promise<void> {
  const { items } = await objects.client.list(resources.pods, { namespace: objects.namespace });
  const others = items.filter((pod) => !isPodTerminal(pod) && pod.metadata?.uid !== own?.metadata?.uid);
  const user = others.find((pod) => uses({ ...pod, kind: 'Pod' }, claim))?.metadata?.name;
  if (user) throw new UserError(`the pod ${user} uses the volume ${key}; run nestor compose stop first`);
}

/** Calls `use` with a pod that mounts the claim. The pod also names the claims that must be on the same node. */
function withClaim<T>(
  session: Session,
  { service, claim }: VolumeImport,
  { image = service.container.image }: ImportOptions,
  use: (files: ContainerFiles, pod: LivePod) => Promise<T>,
): Promise<T> {
  const { metadata, spec, ...type } = service.volumeCopy?.pod ?? service.pullPod;
  const claims = new Set([...claimsOf(service.workload), ...(spec?.volumes ?? []).map(({ name }) => name)]);
  const volumes = [...claims].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const command = ['sh', '-c', `trap exit TERM; sleep ${POD_LIFETIME_SECONDS} & wait`];
  const volumeMounts = [{ name: claim.metadata.name, mountPath }];
  const pod = {
    ...type,
    // With a fixed name, a concurrent import could reach this import's pod.
    metadata: { ...metadata, name: `${role}-${randomUUID()}`, labels: { ...metadata.labels, [roleLabel]: role } },
    spec: { ...spec, volumes, containers: [{ ...spec?.containers[0], name: role, image, command, volumeMounts }] },
  };
  const observer = new Observer(session, POD_START_MS);
  const hasStarted = ({ status }: LivePod): boolean => status?.phase !== 'Pending';
  return new VolumeCopier(session.objects, observer, session.reporter.note).withPod(
    service.name,
    pod,
    hasStarted,
    async (live) => {
      observer.endWaiting();
      const files = await ContainerFiles.open(session, live);
      await files.run(['sh', '-c', 'command -v tar || exit 1']).catch((error: unknown) => {
        throw new UserError(`${errorMessage(error)}; if the image ${image} lacks sh or tar, add --image debian`);
      });
      return use(files, live);
    },
  );
}
