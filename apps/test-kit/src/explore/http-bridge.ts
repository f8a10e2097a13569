import { once } from 'node:events';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { openProtobufEnvelope, readFields } from '#api';
import { type RawCall, readWatchEvents, type Reply } from '#client';
import { decodeJson, encodeJson, parseYamlDocuments, readAtMost } from '#machinery';
import { plainJsonHeaders, type Upstream } from '../proxy/upstream';
import { requestInfoOf } from '../request-info';
import { type ObservedConnection, UNOBSERVED } from './observed-connection';

/** Above the limit of the API server, which then responds with its own error. */
const MAX_BODY_BYTES = 16 * 1024 * 1024;
/** The numbers of these fields in the protobuf message `ObjectMeta`. */
const METADATA_FIELDS = { name: 1, generateName: 2, resourceVersion: 6 };

/** Leads the HTTP requests of an operator through an `ObservedConnection`. Times are values of `performance.now()`. */
export class HttpBridge {
  watchesSince: number | undefined;
  /** The time of the last request, response or event. Leases and Events do not count. */
  activeAt = 0;
  lastActivity = '';

  constructor(
    private readonly connection: ObservedConnection,
    private readonly upstream: Upstream,
  ) {}

  async serve(request: IncomingMessage, response: ServerResponse, closed: AbortSignal): Promise<void> {
    const { connection, upstream } = this;
    const { verb, plural } = requestInfoOf(request.method ?? '', request.url ?? '');
    const noteActivity = (): void => {
      if (!UNOBSERVED.has(plural))
        [this.activeAt, this.lastActivity] = [performance.now(), `${request.method} ${request.url}`];
    };
    noteActivity();
    if (request.method !== 'GET') return this.write(request, response).finally(noteActivity);
    const headers = verb === 'watch' ? plainJsonHeaders(request) : {};
    const reply = await connection.request(() => upstream.forward(request, headers, closed)).finally(noteActivity);
    response.writeHead(reply.statusCode ?? 502, reply.headers);
    if (verb !== 'watch' || reply.statusCode !== 200) return pipeline(reply, response);
    this.watchesSince ??= performance.now();
    response.flushHeaders();
    for await (const event of connection.observe(plural, readWatchEvents(reply))) {
      if (event.type !== 'BOOKMARK') noteActivity();
      if (!response.write(`${encodeJson(event)}\n`)) await once(response, 'drain', { signal: closed });
    }
    response.end();
  }

  private async write(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const bytes = await readAtMost(request, MAX_BODY_BYTES, () => new Error('the request is too large'));
    const method = request.method as RawCall['method'];
    const body = method === 'DELETE' ? undefined : parseBody(bytes, request.headers['content-type']);
    const send = async (): Promise<Reply> => {
      // Without a signal: a write that is under way at a crash must end before the next run begins.
      const reply = await this.upstream.forward(request, plainJsonHeaders(request), undefined, bytes);
      const content = await text(reply);
      return {
        status: reply.statusCode ?? 502,
        body: reply.headers['content-type']?.includes('json') ? decodeJson(content) : content,
      };
    };
    const reply = await this.connection.call({ method, path: request.url ?? '', body }, send);
    response.writeHead(reply.status, { 'content-type': 'application/json' }).end(encodeJson(reply.body));
  }
}

/** Only names a write, so the metadata is enough. The API server gets the original bytes. */
function parseBody(bytes: Buffer, contentType = ''): RawCall['body'] {
  if (!contentType.includes('protobuf')) {
    if (bytes.length === 0 || !/json|yaml/.test(contentType)) return undefined;
    return contentType.includes('yaml') ? parseYamlDocuments(bytes.toString())[0] : decodeJson(bytes.toString());
  }
  const metadata = bytesField(openProtobufEnvelope(bytes).message, 1);
  const fields = Object.entries(METADATA_FIELDS).map(
    ([name, number]) => [name, bytesField(metadata, number).toString()] as const,
  );
  return { metadata: Object.fromEntries(fields) };
}

function bytesField(message: Buffer, wanted: number): Buffer {
  for (const { number, value } of readFields(message))
    if (number === wanted && value.type === 'bytes') return value.value;
  return Buffer.alloc(0);
}
