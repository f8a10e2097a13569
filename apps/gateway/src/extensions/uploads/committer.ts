import { Inject, Injectable } from '@nestjs/common';
import { type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import { blobsOf, type ImageVersion, objectNameOf, taggedName, uploadedImages } from '#images/pins';
import {
  formatPlatform,
  machinePlatform,
  type OpenedImage,
  openImage,
  type Platform,
  runsOn,
  type UploadRequest,
  type UploadResponse,
} from '#images/uploads';
import {
  badRequest,
  type Clock,
  errorMessage,
  formatTime,
  hasReason,
  ignoring,
  pollUntil,
  serviceUnavailable,
} from '#machinery';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLIENT, CLOCK } from '../../core/tokens';
import { UploadCopies } from './copies';
import { cachedObjects, findUploadedImages } from './image-users';
import { uploadedImageDefinition } from './objects';

const MAX_NAMES_IN_NAMESPACE = 1_000;
const MAX_LAYERS = 498;
const MAX_WRITE_ATTEMPTS = 10;

/** Gives an image its names, once its blobs are on two servers. */
@Injectable()
export class UploadCommitter {
  constructor(
    private readonly copies: UploadCopies,
    private readonly table: ResourceTable,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /** Checks the namespace, and resolves with its UID. Creates the CRD, which also starts the removal of abandoned blobs. */
  async prepare(namespace: string): Promise<string> {
    const uid = await this.readUid(namespace);
    if (findUploadedImages(this.table) === undefined) await this.createDefinition();
    await this.copies.assign(namespace, uid);
    return uid;
  }

  private async readUid(namespace: string): Promise<string> {
    const { metadata } = await this.client.get(resources.namespaces, { namespace: '', name: namespace });
    if (metadata?.deletionTimestamp !== undefined) throw badRequest(`the namespace ${namespace} is being deleted`);
    return metadata?.uid ?? '';
  }

  private async createDefinition(): Promise<void> {
    await ignoring(this.client.create(resources.customResourceDefinitions, uploadedImageDefinition), 'AlreadyExists');
    if (!(await pollUntil(this.clock, { timeoutMs: 10_000, intervalMs: 50 }, () => findUploadedImages(this.table))))
      throw serviceUnavailable(`the CRD ${uploadedImageDefinition.metadata?.name} is not established`);
  }

  /** May be repeated, also on another server. @param uid the result of `prepare` */
  async commit(namespace: string, uid: string, user: string, request: UploadRequest): Promise<UploadResponse> {
    const { id, names = [], keepsLatest = false } = request;
    const platforms = this.nodePlatforms();
    const cluster = { platforms, isMultiPlatform: true };
    const respond = (missing: readonly string[], warnings: string[] = []) => ({ ...cluster, missing, warnings });
    this.checkNames(namespace, names);
    if (id === undefined) return respond([]);
    const first = await this.open(namespace, id);
    if (first === undefined) return respond([id]);
    const [built, layers] = [[first.platform], [...first.layers]];
    for (const otherId of first.otherIds) {
      const other = await this.open(namespace, otherId);
      if (other === undefined) return respond(first.otherIds);
      built.push(other.platform);
      layers.push(otherId, ...other.layers);
    }
    if (layers.length > MAX_LAYERS) throw badRequest(`the image has more than ${MAX_LAYERS} layers`);
    const warnings = checkPlatforms(built, platforms);
    const blobs = blobsOf([{ id, layers }]);
    const { missing, bytes } = await this.gather(namespace, blobs);
    if (missing.length > 0) return respond(missing);
    await this.copies.copyToAnotherServer(namespace, blobs);
    // The request was authorized for the namespace that had this name at its start.
    if ((await this.readUid(namespace)) !== uid)
      throw badRequest(`the namespace ${namespace} was deleted during the upload`);
    const version = { id, layers, bytes, uploadedAt: formatTime(this.clock.now()), uploadedBy: user };
    for (const name of names)
      await this.record(namespace, name, { ...version, platforms: built.map(formatPlatform) }, keepsLatest);
    // The removal of another image may have taken a shared layer meanwhile.
    return respond((await this.gather(namespace, blobs)).missing, warnings);
  }

  /** Undefined if no server has the configuration. */
  private async open(namespace: string, id: string): Promise<OpenedImage | undefined> {
    await this.copies.verify(namespace, id);
    if ((await this.gather(namespace, [id])).missing.length > 0) return undefined;
    return openImage(id, (digest) => this.copies.folder.open(namespace, digest)).catch((error: unknown) => {
      throw badRequest(`invalid image: ${errorMessage(error)}`);
    });
  }

  private checkNames(namespace: string, names: readonly string[]): void {
    for (const name of names) {
      if (taggedName(name) !== name)
        throw badRequest(`${JSON.stringify(name)} is not a complete image name with a tag`);
      if (name.startsWith('nestor.local/'))
        throw badRequest(`cannot upload ${name}: nestor.local/ is reserved for built-in images`);
    }
    const served = findUploadedImages(this.table);
    const existing = served === undefined ? [] : cachedObjects(served, namespace).map(({ metadata }) => metadata?.name);
    if (new Set([...existing, ...names.map(objectNameOf)]).size > MAX_NAMES_IN_NAMESPACE)
      throw badRequest(
        `a namespace can have ${MAX_NAMES_IN_NAMESPACE} image names; nestor image prune --all removes unused ones`,
      );
  }

  /** Behind a load balancer, the client may have sent the blobs to other servers. */
  private async gather(namespace: string, digests: readonly string[]): Promise<{ missing: string[]; bytes: number }> {
    const missing: string[] = [];
    let bytes = 0;
    for (const digest of digests) {
      await ignoring(this.copies.fetch(namespace, digest, { skipsSilentServers: true }), 'ServiceUnavailable');
      await this.copies.folder.hold(namespace, digest);
      const size = await this.copies.folder.size(namespace, digest);
      if (size === undefined) missing.push(digest);
      else bytes += size;
    }
    return { missing, bytes };
  }

  private async record(
    namespace: string,
    image: string,
    version: ImageVersion,
    keepsLatest: boolean,
    attempt = 1,
  ): Promise<void> {
    const metadata = { namespace, name: objectNameOf(image) };
    const existing = await ignoring(this.client.get(uploadedImages, metadata), 'NotFound');
    const earlier = existing?.spec.versions ?? [];
    // A new time would ask the workloads that were rolled back from the latest version to run it again.
    if (keepsLatest && earlier[0]?.id === version.id) return;
    const others = earlier.filter(({ id }) => id !== version.id);
    const spec = { image, versions: others.toSpliced(keepsLatest ? 1 : 0, 0, version) };
    try {
      if (existing === undefined) await this.client.create(uploadedImages, { metadata, spec });
      else await this.client.update(uploadedImages, { ...existing, spec });
    } catch (error) {
      if (attempt === MAX_WRITE_ATTEMPTS || !hasReason(error, 'Conflict', 'AlreadyExists')) throw error;
      await this.record(namespace, image, version, keepsLatest, attempt + 1);
    }
  }

  private nodePlatforms(): Platform[] {
    const nodes = cachedObjects<Node>(this.table.require(resources.nodes), '');
    const architectures = new Set(nodes.flatMap(({ status }) => status?.nodeInfo?.architecture || []));
    if (architectures.size === 0) architectures.add(machinePlatform().architecture);
    return [...architectures].sort().map((architecture) => ({ os: 'linux', architecture }));
  }
}

/** @returns a warning if only some nodes can run the image */
function checkPlatforms(built: readonly Platform[], nodes: readonly Platform[]): string[] {
  const others = nodes.filter((node) => !built.some((image) => runsOn(image, node))).map(formatPlatform);
  if (others.length === 0) return [];
  const fact = `the image is for ${built.map(formatPlatform).join(' and ')}`;
  if (others.length === nodes.length)
    throw badRequest(`${fact}, but the nodes are ${others.join(' and ')}; build it with --platform ${others.join()}`);
  const selector = `kubernetes.io/arch=${built[0]?.architecture}`;
  return [`${fact}, but some nodes are ${others.join(' and ')}; its pods need the node selector ${selector}`];
}
