// Gives a new copy the data of its original, and the objects that the files call external.
import { type PersistentVolumeClaim, resources } from '#api';
import { anonymousClaimName, labelValue, type Manifest, type Plan, type Project, projectLabel } from '#compose';
import { type DeepReadonly, UserError } from '#machinery';
import { localPath, volumeAnnotations } from '#volumes';
import { type CopyHost, type CopyRecord } from '../state/copy-host';
import { seedAnnotation } from '../state/import-state';
import {
  digestAnnotation,
  hasPods,
  isClaim,
  type LiveObject,
  ProjectObjects,
  volumesByClaim,
} from '../state/project-objects';
import { type Session } from '../state/session';
import { annotateDirectory } from '../state/working-directory';

type Claim = LiveObject & DeepReadonly<PersistentVolumeClaim>;

export interface SeedRequest {
  readonly project: Project;
  readonly externals: Plan['externals'];
  readonly emptyVolumes: boolean;
}

/** Whether the copy still lacks its first data. No service starts on a marked claim, so a single claim without the mark may hold work. */
export function isNewCopy(existing: readonly LiveObject[]): boolean {
  const claims = existing.filter(isClaim);
  return !existing.some(hasPods) && claims.every(isMarked) && (claims.length === 0 || claims.some(isIncomplete));
}

export function openOriginal({ client, clock, project }: ProjectObjects, copy: CopyRecord): ProjectObjects {
  return new ProjectObjects(client, clock, project, copy.originalNamespace);
}

/**
 * Does nothing for a copy that has all it needs. It deletes only claims that no service has used: those of an interrupted call are all
 * copied again, so that they are of one moment.
 */
export function seedCopy(session: Session, host: CopyHost, copy: CopyRecord, request: SeedRequest): Promise<void> {
  return host.exclusively(session.objects.namespace, () => new CopySeeder(session, host, copy, request).run());
}

/** For a dry run: how a new copy would get its data. Empty for any other project. */
export async function describeNewData(
  { objects, copy }: Session,
  project: Project,
  emptyVolumes: boolean,
): Promise<string[]> {
  if (copy === undefined || !isNewCopy(await objects.owned())) return [];
  const claims = emptyVolumes ? [] : selectCopiedClaims(project, await openOriginal(objects, copy).owned());
  if (claims.length === 0) return ['The copy is new, and starts without data.'];
  const names = claims.map(({ metadata }) => metadata?.name).join(', ');
  return [
    `The copy is new, and gets the data of these volumes in the namespace ${copy.originalNamespace}: ${names}.`,
    "The original's containers that write to them are paused meanwhile.",
  ];
}

function selectCopiedClaims(project: Project, ofOriginal: readonly LiveObject[]): LiveObject[] {
  const volumes = volumesByClaim(ofOriginal);
  return ofOriginal.filter(isClaim).filter(({ metadata }) => {
    const volume = volumes.get(metadata?.name ?? '') ?? '';
    const isAnonymous = metadata?.name === anonymousClaimName(volume);
    return metadata?.deletionTimestamp === undefined && !(isAnonymous && uncoversImage(project, volume));
  });
}

class CopySeeder {
  private readonly objects: ProjectObjects;
  private readonly original: ProjectObjects;

  constructor(
    private readonly session: Session,
    private readonly host: CopyHost,
    private readonly copy: CopyRecord,
    private readonly request: SeedRequest,
  ) {
    this.objects = session.objects;
    this.original = openOriginal(session.objects, copy);
  }

  async run(): Promise<void> {
    const { objects, request } = this;
    const existing = await objects.owned();
    const isNew = isNewCopy(existing);
    const marked = existing.filter((one) => isClaim(one) && isMarked(one));
    const interrupted = marked.some(isIncomplete) ? marked : [];
    if (interrupted.length > 0) await objects.remove(interrupted);
    else await this.setMarks(marked, null);
    const externals = await this.findMissingExternals();
    for (const external of externals.filter((one) => !isClaim(one)))
      await objects.write({ ...external, metadata: this.toMetadata(external) });
    const isWanted = (claim: LiveObject): boolean =>
      isNew || interrupted.some(({ metadata }) => metadata?.name === claim.metadata?.name);
    const copiesOwn = (isNew || interrupted.length > 0) && !request.emptyVolumes;
    const own = copiesOwn ? (await this.listOriginalClaims()).filter(isWanted) : [];
    const claims = [
      ...new Map([...own, ...externals.filter(isClaim)].map((one) => [one.metadata?.name, one])).values(),
    ];
    await this.copyClaims(claims);
  }

  private async findMissingExternals(): Promise<LiveObject[]> {
    const found = await Promise.all(
      this.request.externals.map(async ({ kind, name }) =>
        (await this.objects.find(kind, name)) === undefined ? this.original.find(kind, name) : undefined,
      ),
    );
    return found.filter((one) => one !== undefined);
  }

  private async listOriginalClaims(): Promise<LiveObject[]> {
    const { project } = this.request;
    const owned = await this.original.owned();
    if (owned.length === 0)
      this.session.reporter.say(
        `The original ${this.copy.project} has nothing in the namespace ${this.copy.originalNamespace}, so the copy starts without data`,
      );
    return selectCopiedClaims(project, owned);
  }

  private async copyClaims(claims: readonly Claim[]): Promise<void> {
    // Check all of the original's volumes first, so that one that cannot be copied leaves no new claims behind.
    const nodes = await Promise.all(claims.map((claim) => this.findNodeWithData(claim)));
    const pairs = await Promise.all(claims.map((claim, index) => this.createClaim(claim, nodes[index])));
    const withData = claims.filter((_, index) => pairs[index] !== undefined);
    if (withData.length === 0) return this.setMarks(claims, null);
    const names = withData.map(({ metadata }) => metadata?.name).join(', ');
    const line = this.session.reporter.startProgress();
    line.show(() => `Copying the volumes ${names}`);
    const pausedMs = await this.host.copyVolumes(pairs.filter((pair) => pair !== undefined)).finally(() => line.end());
    await this.setMarks(claims, 'copied');
    await this.setMarks(claims, null);
    const pause = pausedMs === 0 ? '' : `, which paused for ${(pausedMs / 1000).toFixed(1)} s`;
    this.session.reporter.say(`Copied the volumes ${names} from the original${pause}`);
  }

  private async setMarks(claims: readonly LiveObject[], mark: 'copied' | null): Promise<void> {
    for (const claim of claims)
      await this.objects.patch(claim, { metadata: { annotations: { [seedAnnotation]: mark } } });
  }

  /** Undefined if the claim's copy starts empty. @throws UserError if its data is not in a directory of this machine */
  private async findNodeWithData({ metadata, spec }: Claim): Promise<string | undefined> {
    if (this.request.emptyVolumes || spec?.volumeName === undefined) return undefined;
    const volume = await this.objects.client.get(resources.persistentVolumes, { namespace: '', name: spec.volumeName });
    const node = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0];
    const isLocal = volume.metadata?.annotations?.[volumeAnnotations.provisionedBy] === localPath.provisioner;
    if (isLocal && node !== undefined) return node;
    throw new UserError(
      `the volume ${metadata?.name} cannot be copied, because its class is not local-path; add --empty-volumes to start without data`,
    );
  }

  /** The claim is marked as incomplete. With a node, it gets a volume there at once. Resolves with the names of both volumes then. */
  private async createClaim(
    source: Claim,
    node: string | undefined,
  ): Promise<{ from: string; to: string } | undefined> {
    const { objects } = this;
    const { accessModes, resources: size, storageClassName, volumeName: from = '' } = source.spec ?? {};
    const metadata = this.toMetadata(source);
    const marks = { [seedAnnotation]: 'incomplete', ...(node && { [volumeAnnotations.selectedNode]: node }) };
    const claim = {
      apiVersion: 'v1',
      kind: source.kind,
      metadata: { ...metadata, annotations: { ...metadata.annotations, ...marks } },
      spec: { accessModes, resources: size, storageClassName },
    };
    await objects.write(claim);
    if (node === undefined) return undefined;
    let to: string | undefined;
    await objects.waitUntil(`persistentvolumeclaim/${metadata.name}`, 'bound', async () => {
      const created: Claim | undefined = await objects.find(source.kind, metadata.name);
      to = created?.spec?.volumeName;
      return to !== undefined;
    });
    return { from, to: to! };
  }

  /** External objects become the copy's own, so that `down --volumes` removes them with it. */
  private toMetadata({ metadata = {} }: LiveObject): Manifest['metadata'] {
    const annotations = Object.entries(metadata.annotations ?? {}).filter(([key]) =>
      key.startsWith('compose.nestor.dev/'),
    );
    return {
      name: metadata.name ?? '',
      namespace: this.objects.namespace,
      labels: { ...metadata.labels, [projectLabel]: labelValue(this.objects.project) },
      annotations: {
        [digestAnnotation]: 'external',
        ...Object.fromEntries(annotations),
        ...annotateDirectory(this.objects.directory),
      },
    };
  }
}

function isMarked({ metadata }: LiveObject): boolean {
  return metadata?.annotations?.[seedAnnotation] !== undefined;
}

function isIncomplete({ metadata }: LiveObject): boolean {
  return metadata?.annotations?.[seedAnnotation] === 'incomplete';
}

/**
 * Whether an anonymous volume only keeps a bind mount from hiding files of the image, as `/app/node_modules` does. The copy has an image
 * of its own, so it must not get the original's files there.
 * @param volume `SERVICE:PATH`
 */
function uncoversImage({ services }: Project, volume: string): boolean {
  const [service = '', path = ''] = volume.split(':');
  return (services[service]?.volumes ?? []).some(
    ({ type, target }) => type === 'bind' && path.startsWith(`${target}/`),
  );
}
