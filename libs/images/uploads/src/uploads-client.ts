import { type IncomingMessage, request as plainRequest } from 'node:http';
import { request as secureRequest } from 'node:https';
import { pipeline, type Readable } from 'node:stream';
import { collectionPath, type ServerAccess, streamOptionsOf, withQuery } from '#client';
import { ApiError, errorMessage, genericServerResponse, readAtMost, type Status } from '#machinery';
import { uploadedImages } from '../../pins';
import { type SizedStream } from '../../src/image-service';
import { type Platform } from '../../src/registry/platform';

/** Asks to give an image its names. Without `id`, it only checks that the caller may upload. */
export interface UploadRequest {
  readonly id?: string;
  /** Replaces `id`, so that a server without `isMultiPlatform` stores nothing instead of only the first platform. */
  readonly multiPlatformId?: string;
  readonly names?: readonly string[];
  /** A name that has versions keeps its latest one, so only pods with a pin get this image. Older servers ignore it. */
  readonly keepsLatest?: boolean;
}

export interface UploadResponse {
  /** The platforms of the nodes. */
  readonly platforms: readonly Platform[];
  /** Whether the server takes an image for several platforms. Older servers omit it. */
  readonly isMultiPlatform?: boolean;
  /** The blobs to send before the request is repeated. If there are none, the image has its names. */
  readonly missing: readonly string[];
  readonly warnings: readonly string[];
}

export interface DownloadOptions {
  /** The server does not ask other servers for a blob that it lacks. */
  readonly isLocal?: boolean;
  /** The server does not verify its file first, which the caller then has to do. */
  readonly isUnverified?: boolean;
  /** A node will run the blob as an image, so the server refuses one that was uploaded as a layer. */
  readonly isImageId?: boolean;
}

const CONNECT_MS = 5_000;
/** A server verifies and copies whole layers before it responds. TCP keep-alive notices a dead one much earlier. */
const SILENCE_MS = 900_000;
const MAX_JSON_BYTES = 2 ** 20;

/** Calls one gateway for one namespace. Methods reject with `ApiError` if it refuses, and with another error if it does not respond. */
export class UploadsClient {
  constructor(
    private readonly access: ServerAccess,
    private readonly namespace: string,
    private readonly signal?: AbortSignal,
  ) {}

  async commit(request: UploadRequest): Promise<UploadResponse> {
    return readJson(await this.call('POST', 'uploads', JSON.stringify(request)));
  }

  /** @param digest of the uncompressed content @param content may be compressed with gzip */
  async upload(digest: string, content: Readable): Promise<void> {
    await readJson(await this.call('POST', `uploads/${digest}`, content));
  }

  /** Resolves with the blob as it was uploaded. */
  async download(digest: string, { isLocal, isUnverified, isImageId }: DownloadOptions = {}): Promise<SizedStream> {
    const query = { local: isLocal ? 'true' : undefined, verify: isUnverified ? 'false' : undefined };
    const content = await this.call('GET', withQuery(`blobs/${digest}`, { ...query, image: isImageId?.toString() }));
    return { content, size: Number(content.headers['content-length']) };
  }

  /** Resolves when the server has fetched these blobs from the other servers. */
  async copy(digests: readonly string[]): Promise<void> {
    await readJson(await this.call('POST', 'blobs', JSON.stringify({ digests })));
  }

  /** Resolves when another server has all blobs that this server has, of all namespaces. */
  async handOver(): Promise<void> {
    await readJson(await this.call('POST', 'handovers', '{}'));
  }

  private async call(method: string, path: string, body?: string | Readable): Promise<IncomingMessage> {
    const { access, namespace, signal } = this;
    const url = access.server.replace(/\/$/, '') + collectionPath({ ...uploadedImages, plural: path }, namespace);
    const options = await streamOptionsOf(access);
    // With `close`, a server that refuses a large body would reset the connection before the client has read the reason.
    const headers = { ...(options.headers as object), connection: 'keep-alive' };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = (url.startsWith('https:') ? secureRequest : plainRequest)(url, {
        ...options,
        headers,
        method,
        signal,
      });
      const giveUp = (reason: string) => (): void => void sent.destroy(new Error(reason));
      const connecting = setTimeout(giveUp(`connecting timed out after ${CONNECT_MS / 1000} s`), CONNECT_MS);
      const onConnected = (): void => clearTimeout(connecting);
      sent.once('socket', (socket) => socket.once(url.startsWith('https:') ? 'secureConnect' : 'connect', onConnected));
      sent
        .setTimeout(SILENCE_MS, giveUp(`it was silent for ${SILENCE_MS / 1000} s`))
        .setSocketKeepAlive(true, CONNECT_MS);
      sent
        .once('close', onConnected)
        .once('response', (received) => resolve(received.once('close', () => sent.destroy())));
      const fail = (cause: Error): void =>
        reject(new Error(`${access.server} does not respond: ${errorMessage(cause)}`, { cause }));
      sent.on('error', fail);
      if (typeof body === 'object') pipeline(body, sent, (error) => error && fail(error));
      else sent.end(body);
    });
    const { statusCode = 500 } = response;
    if (statusCode === 200) return response;
    if (response.headers['content-type']?.includes('json'))
      throw new ApiError({ ...(await readJson<Status>(response)), code: statusCode });
    response.destroy();
    throw genericServerResponse(statusCode);
  }
}

async function readJson<T>(response: IncomingMessage): Promise<T> {
  const bytes = await readAtMost(response, MAX_JSON_BYTES, () => new Error('the response is too large'));
  return JSON.parse(bytes.toString()) as T;
}
