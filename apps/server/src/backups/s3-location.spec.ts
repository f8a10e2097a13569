import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { type Clock, systemClock } from '#machinery';
import { S3Client, type S3Options } from './s3-client';
import { S3Location } from './s3-location';

// Faults only. test/server/backups.long.ts uses a real S3 server.

type Reply = (response: ServerResponse, request: IncomingMessage) => void;

const xml =
  (body: string, status = 200): Reply =>
  (response) =>
    response.writeHead(status, { etag: 'e' }).end(body);
const failure = (code: string, status: number): Reply => xml(`<Error><Code>${code}</Code></Error>`, status);
const lost: Reply = (response) => response.socket?.end();
const [ok, started] = [xml(''), xml('<UploadId>u</UploadId>')];

let server: Server;
let client: S3Client;
let requests: string[];
let options: S3Options;
let waitedMs: number;

/** Counts delays instead of waiting. */
const clock: Clock = {
  now: () => waitedMs,
  monotonic: () => waitedMs,
  setTimer(ms, callback) {
    waitedMs += ms;
    return systemClock.setTimer(0, callback);
  },
};

async function locationWith(...replies: Reply[]): Promise<S3Location> {
  requests = [];
  waitedMs = 0;
  server = createServer((request, response) => {
    void text(request).then((body) => {
      requests.push(`${request.method} ${request.url} ${body.slice(0, 4)}`.trim());
      replies.shift()!(response, request);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const credentials = { accessKeyId: 'id', secretAccessKey: 'secret' };
  options = { bucket: 'b', endpoint, region: 'r', credentials, clock };
  client = new S3Client(options);
  return new S3Location(client, 'p', 4);
}

afterEach(async () => {
  await client.close();
  server.close();
});

it('repeats a part, and a completion that fails after the status 200', async () => {
  const location = await locationWith(started, failure('SlowDown', 503), ok, ok, failure('InternalError', 200), ok);
  await location.write('x', (write) => write(Buffer.from('abcdef')));
  expect(requests).toEqual([
    'POST /b/p/x?uploads=',
    ...Array<string>(2).fill('PUT /b/p/x?partNumber=1&uploadId=u abcd'),
    'PUT /b/p/x?partNumber=2&uploadId=u ef',
    ...Array<string>(2).fill('POST /b/p/x?uploadId=u <Com'),
  ]);
});

it('names a refusal, and aborts the upload', async () => {
  const location = await locationWith(started, failure('AccessDenied', 403), ok);
  await expect(location.write('x', (write) => write(Buffer.from('abcdef')))).rejects.toThrow(
    /PUT s3:\/\/b\/p\/x .* AccessDenied/,
  );
  expect(requests.at(-1)).toBe('DELETE /b/p/x?uploadId=u');
});

it('gives up on a server that keeps failing for three minutes', async () => {
  const location = await locationWith(...Array<Reply>(30).fill(failure('InternalError', 500)));
  await expect(location.delete('x')).rejects.toThrow('InternalError');
  expect(Math.floor(waitedMs / 60_000)).toBe(3);
});

it('gives up within seconds on an endpoint that has never responded', async () => {
  const location = await locationWith(...Array<Reply>(30).fill(lost));
  await expect(location.list()).rejects.toThrow('other side closed');
  expect(waitedMs).toBeLessThan(20_000);
});

it('stops retrying when the signal aborts', async () => {
  await locationWith(failure('SlowDown', 503));
  client = new S3Client({ ...options, signal: AbortSignal.abort(new Error('interrupted')) });
  await expect(client.call({ method: 'GET', key: '' })).rejects.toThrow('interrupted');
});

it('sends the checksum that a bucket with Object Lock requires', async () => {
  await locationWith((response, { headers }) => response.end(headers['content-md5']));
  const reply = await client.call({ method: 'PUT', key: 'x', body: Buffer.from('abc') });
  expect(reply.xml).toBe('kAFQmDzST7DWlj99KOF/cg==');
});

it('sends requests through the proxy', async () => {
  await locationWith(ok);
  client = new S3Client({ ...options, endpoint: 'http://s3.invalid', env: { HTTP_PROXY: options.endpoint } });
  await client.call({ method: 'GET', key: 'x' });
  expect(requests).toEqual(['GET http://s3.invalid/b/x']);
});

it('accepts a completion whose response is lost only if the whole object exists', async () => {
  const gone = failure('NoSuchUpload', 404);
  const upload = (bytes: number): Reply[] => [
    started,
    ok,
    ok,
    lost,
    gone,
    (response) => response.writeHead(200, { 'content-length': bytes }).end(),
  ];
  const location = await locationWith(...upload(6), ...upload(4), gone);
  const write = () => location.write('x', (add) => add(Buffer.from('abcdef')));
  await write();
  await expect(write()).rejects.toThrow(/NoSuchUpload$/);
});

it('skips what it has already downloaded if the server ignores the range', async () => {
  const location = await locationWith(
    (response) => response.writeHead(200, { 'content-length': 6 }).write('abc', () => response.socket?.end()),
    xml('abcdef'),
  );
  expect(String(await buffer(location.read('x')))).toBe('abcdef');
});

it('continues a download after a broken connection', async () => {
  const location = await locationWith(
    (response) => response.writeHead(200, { 'content-length': 6 }).write('abc', () => response.socket?.end()),
    (response, { headers }) =>
      response.writeHead(headers.range ? 206 : 200).end('abcdef'.slice(Number(/\d+/.exec(headers.range ?? '0')))),
  );
  expect(String(await buffer(location.read('x')))).toBe('abcdef');
});

it('lists all pages', async () => {
  const location = await locationWith(
    xml('<ListBucketResult><Key>p/a</Key><NextContinuationToken>1&amp;2</NextContinuationToken>'),
    xml('<ListBucketResult><Key>p/b</Key>'),
  );
  expect(await location.list()).toEqual(['a', 'b']);
  expect(requests[1]).toContain('continuation-token=1%262');
});
