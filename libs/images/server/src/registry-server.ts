import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from 'node:http';
import { type AddressInfo } from 'node:net';
import { finished, pipeline } from 'node:stream/promises';
import { isLoopback } from '#http';
import { readAtMost } from '#machinery';
import { type Logger } from '#telemetry';
import { maxManifestBytes } from '../../src/registry/manifest';
import { DistributionError } from './distribution-error';
import { type RegistryStorage } from './registry-storage';
import { checkedDigest } from './repositories';

const maxConnections = 256;
/** A connection is closed after this time without a byte. */
const silenceMs = 120_000;
const route = /^\/v2\/(.+)\/(manifests|blobs\/uploads|blobs|tags)\/([^/]*)$/;
const pathComponent = /^[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*$/;

interface Call {
  readonly request: IncomingMessage;
  readonly query: URLSearchParams;
  readonly repository: string;
  /** The last part of the path: a tag, a digest, or the ID of an upload. */
  readonly reference: string;
}

interface Reply {
  readonly status: number;
  readonly headers?: OutgoingHttpHeaders;
  readonly json?: object;
  readonly file?: { readonly path: string; readonly start: number; readonly end: number };
}

/**
 * Serves push, pull, tags and deletion of the OCI distribution specification, over HTTP on the loopback address. It has no
 * authentication, and all repositories share their blobs.
 */
export class RegistryServer {
  // A large layer may take longer than any limit for a whole request.
  private readonly server = createServer({ requestTimeout: 0, headersTimeout: silenceMs });
  private readonly running = new Set<Promise<void>>();

  constructor(
    private readonly storage: RegistryStorage,
    private readonly logger: Logger,
  ) {
    this.server.maxConnections = maxConnections;
    this.server.setTimeout(silenceMs).on('request', (request: IncomingMessage, response: ServerResponse) => {
      const served = this.serve(request, response).finally(() => this.running.delete(served));
      this.running.add(served);
    });
  }

  /** Rejects with the system's error. @returns the port */
  async listen(port: number): Promise<number> {
    await once(this.server.listen(port, '127.0.0.1'), 'listening');
    return (this.server.address() as AddressInfo).port;
  }

  /** Aborts running requests, and resolves when they no longer write to the storage. */
  async stop(): Promise<void> {
    const closed = new Promise((resolve) => this.server.close(resolve));
    this.server.closeAllConnections();
    await Promise.all([closed, ...this.running]);
  }

  /** Never rejects. */
  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      const { status, headers, json, file } = await this.handle(request).catch((error) => this.failure(error, request));
      // Clients read the response only after they have sent all of the request.
      await finished(request.resume());
      const type = json === undefined ? {} : { 'content-type': 'application/json' };
      response.writeHead(status, { 'docker-distribution-api-version': 'registry/2.0', ...type, ...headers });
      if (file === undefined || request.method === 'HEAD') response.end(json && JSON.stringify(json));
      else await pipeline(createReadStream(file.path, { start: file.start, end: file.end }), response);
    } catch (error) {
      this.logger.debug({ err: error }, 'a response of the registry was cut off');
      response.destroy();
    }
  }

  private failure(error: unknown, request: IncomingMessage): Reply {
    if (error instanceof DistributionError)
      return { status: error.status, json: { errors: [{ code: error.code, message: error.message }] } };
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOSPC' || code === 'EDQUOT')
      return this.failure(new DistributionError('DENIED', 'the disk of the registry is full'), request);
    if (request.errored === null) this.logger.error({ err: error }, 'a request to the registry has failed');
    return this.failure(new DistributionError('UNKNOWN', "internal error; see the cluster's log"), request);
  }

  private async handle(request: IncomingMessage): Promise<Reply> {
    // Keeps web pages out, whether they use this address or a name of theirs that resolves to it.
    if (request.headers.origin !== undefined || !isLoopback((request.headers.host ?? '').replace(/:\d+$/, '')))
      throw new DistributionError('DENIED', 'this registry serves only programs that call it localhost or 127.0.0.1');
    const [path = '', search] = (request.url ?? '').split('?');
    const query = new URLSearchParams(search);
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    if (method === 'GET' && /^\/v2\/?$/.test(path)) return { status: 200, json: {} };
    if (method === 'GET' && path === '/v2/_catalog')
      return page(path, query, 'repositories', this.storage.repositories());
    const [, repository, kind, reference = ''] = route.exec(path.replace(/%3A/gi, ':')) ?? [];
    if (repository === undefined) throw new DistributionError('UNSUPPORTED', 'not found', 404);
    if (repository.length > 255 || !repository.split('/').every((part) => pathComponent.test(part)))
      throw new DistributionError('NAME_INVALID', 'invalid repository name');
    const call: Call = { request, query, repository, reference };
    switch (`${method} ${kind}`) {
      case 'GET tags':
        return page(path, query, 'tags', this.storage.tags(repository), { name: repository });
      case 'GET manifests': {
        const { digest, mediaType } = this.storage.manifest(repository, reference);
        return this.content(digest, mediaType);
      }
      case 'PUT manifests':
        return this.putManifest(call);
      case 'DELETE manifests':
        await this.storage.deleteManifest(repository, reference);
        return { status: 202 };
      case 'GET blobs':
        return this.content(checkedDigest(reference), 'application/octet-stream', request.headers.range);
      case 'POST blobs/uploads':
        return this.startUpload(call);
      case 'GET blobs/uploads':
        return { ...progress(call, this.storage.uploadSize(reference)), status: 204 };
      case 'PATCH blobs/uploads':
        return this.append(call);
      case 'PUT blobs/uploads':
        return this.append(call, checkedDigest(query.get('digest')));
      case 'DELETE blobs/uploads':
        await this.storage.cancelUpload(reference);
        return { status: 204 };
      default:
        throw new DistributionError('UNSUPPORTED', 'the operation is unsupported');
    }
  }

  private async content(digest: string, type: string, range = ''): Promise<Reply> {
    const size = await this.storage.blobs.size(digest);
    if (size === undefined) throw new DistributionError('BLOB_UNKNOWN', 'blob unknown to registry');
    const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(range) ?? [];
    const [start, end] = [Number(first ?? 0), Math.min(Number(last || Infinity), size - 1)];
    if (first !== undefined && start > end) return { status: 416, headers: { 'content-range': `bytes */${size}` } };
    const headers = { 'content-type': type, 'content-length': end - start + 1, 'docker-content-digest': digest };
    const file = size === 0 ? undefined : { path: this.storage.blobs.path(digest), start, end };
    if (first === undefined) return { status: 200, headers, file };
    return { status: 206, headers: { ...headers, 'content-range': `bytes ${start}-${end}/${size}` }, file };
  }

  private async putManifest({ request, repository, reference }: Call): Promise<Reply> {
    const tooLarge = (): Error =>
      new DistributionError('MANIFEST_INVALID', `the manifest is larger than ${maxManifestBytes} bytes`, 413);
    const body = await readAtMost(bodyOf(request), maxManifestBytes, tooLarge);
    const type = request.headers['content-type']?.split(';')[0];
    return created(repository, 'manifests', await this.storage.putManifest(repository, reference, body, type));
  }

  private async startUpload(call: Call): Promise<Reply> {
    const { query, repository } = call;
    const [mount, digest] = ['mount', 'digest'].map((name) =>
      query.has(name) ? checkedDigest(query.get(name)) : undefined,
    );
    if (mount !== undefined && (await this.storage.blobs.size(mount)) !== undefined)
      return created(repository, 'blobs', mount);
    const started = { ...call, reference: await this.storage.startUpload() };
    return digest === undefined ? progress(started, 0) : this.append(started, digest);
  }

  private async append(call: Call, digest?: string): Promise<Reply> {
    const { request, repository, reference } = call;
    const expected = this.storage.uploadSize(reference);
    const [start = expected] = /\d+/.exec(request.headers['content-range'] ?? '') ?? [];
    if (Number(start) !== expected)
      throw new DistributionError('BLOB_UPLOAD_INVALID', `the next chunk must start at byte ${expected}`);
    const size = await this.storage.append(reference, bodyOf(request), digest);
    return digest === undefined ? progress(call, size) : created(repository, 'blobs', digest);
  }
}

/** Leaves the connection open if the reader stops early, so that the client gets the reason. */
function bodyOf(request: IncomingMessage): AsyncIterable<Buffer> {
  return request.iterator({ destroyOnReturn: false });
}

function created(repository: string, kind: 'blobs' | 'manifests', digest: string): Reply {
  return { status: 201, headers: { location: `/v2/${repository}/${kind}/${digest}`, 'docker-content-digest': digest } };
}

function progress({ repository, reference }: Call, size: number): Reply {
  const location = `/v2/${repository}/blobs/uploads/${reference}`;
  return { status: 202, headers: { location, range: `0-${Math.max(0, size - 1)}`, 'docker-upload-uuid': reference } };
}

/** Up to `n` of the sorted names after `last`. */
function page(path: string, query: URLSearchParams, key: string, names: readonly string[], more = {}): Reply {
  const rest = names.filter((name) => name > (query.get('last') ?? ''));
  const shown = rest.slice(0, Math.max(0, Number(query.get('n') ?? Infinity)));
  const link = `<${path}?n=${shown.length}&last=${shown.at(-1)}>; rel="next"`;
  const headers = shown.length > 0 && shown.length < rest.length ? { link } : {};
  return { status: 200, headers, json: { ...more, [key]: shown } };
}
