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

type Claim = LiveObject & DeepReadonly<PersistentVolumeClaim>;

export interface SeedRequest {
  readonly project: Project;
  readonly externals: Plan['externals'];
  readonly emptyVolumes: boolean;
}

/** Whether the copy has neither services nor complete volumes. */
export function isNewCopy(existing: readonly LiveObject[]): boolean {
  const claims = existing.filter(isClaim);
  return !existing.some(hasPods) && (claims.length === 0 || claims.some(isIncomplete));
}

export function openOriginal({ client, clock, project }: ProjectObjects, copy: CopyRecord): ProjectObjects {
  return new ProjectObjects(client, clock, project, copy.originalNamespace);
}

/** Does nothing for a copy that has all it needs. An interrupted call is repeated from the start, so that all volumes are of one moment. */
export function seedCopy(session: Session, host: CopyHost, copy: CopyRecord, request: SeedRequest): Promise<void> {
  return host.exclusively(session.objects.namespace, () => new CopySeeder(session, host, copy, request).run());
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
    await objects.remove(existing.filter((one) => isClaim(one) && (isNew || isIncomplete(one))));
    const externals = await this.findMissingExternals();
    for (const external of externals.filter((one) => !isClaim(one)))
      await objects.write({ ...external, metadata: this.toMetadata(external) });
    const own = isNew && !request.emptyVolumes ? await this.listOriginalClaims() : [];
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
      this.session.reporter.note(
        undefined,
        `${this.copy.project} has nothing in the namespace ${this.copy.originalNamespace}, so the copy starts without data`,
      );
    const volumes = volumesByClaim(owned);
    return owned.filter(isClaim).filter(({ metadata }) => {
      const volume = volumes.get(metadata?.name ?? '') ?? '';
      const isAnonymous = metadata?.name === anonymousClaimName(volume);
      return metadata?.deletionTimestamp === undefined && !(isAnonymous && uncoversImage(project, volume));
    });
  }

  private async copyClaims(claims: readonly Claim[]): Promise<void> {
    const { objects } = this;
    // Check all of the original's volumes first, so that one that cannot be copied leaves no new claims behind.
    const nodes = await Promise.all(claims.map((claim) => this.findNodeWithData(claim)));
    const pairs = await Promise.all(claims.map((claim, index) => this.createClaim(claim, nodes[index])));
    const withData = claims.filter((_, index) => pairs[index] !== undefined);
    if (withData.length === 0) return;
    const names = withData.map(({ metadata }) => metadata?.name).join(', ');
    const line = this.session.reporter.startProgress();
    line.show(() => `Copying the volumes ${names}`);
    const pausedMs = await this.host.copyVolumes(pairs.filter((pair) => pair !== undefined)).finally(() => line.end());
    for (const claim of withData) await objects.patch(claim, { metadata: { annotations: { [seedAnnotation]: null } } });
    const pause = pausedMs === 0 ? '' : `, which paused for ${(pausedMs / 1000).toFixed(1)} s`;
    this.session.reporter.say(`Copied the volumes ${names} from the original${pause}`);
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

  /** With a node, the claim gets a volume there at once, and is marked as incomplete. Resolves with the names of both volumes then. */
  private async createClaim(
    source: Claim,
    node: string | undefined,
  ): Promise<{ from: string; to: string } | undefined> {
    const { objects } = this;
    const { accessModes, resources: size, storageClassName, volumeName: from = '' } = source.spec ?? {};
    const metadata = this.toMetadata(source);
    const marks: Record<string, string> =
      node === undefined ? {} : { [volumeAnnotations.selectedNode]: node, [seedAnnotation]: 'incomplete' };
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
      annotations: { [digestAnnotation]: 'external', ...Object.fromEntries(annotations) },
    };
  }
}

function isIncomplete({ metadata }: LiveObject): boolean {
  return metadata?.annotations?.[seedAnnotation] !== undefined;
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
