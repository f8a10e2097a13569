import { once } from 'node:events';
import { type ServerResponse } from 'node:http';
import { Duplex } from 'node:stream';

/** Writes one line of a streaming response. Resolves when the client is ready for more. */
export async function writeLine(response: ServerResponse, document: object, signal: AbortSignal): Promise<void> {
  beginLines(response);
  if (!response.write(`${JSON.stringify(document)}\n`)) await once(response, 'drain', { signal });
}

function beginLines(response: ServerResponse): void {
  if (response.headersSent) return;
  response.writeHead(200, { 'content-type': 'application/json', 'x-content-type-options': 'nosniff' });
  response.flushHeaders();
}

/** Adapts an HTTP request and its response to the duplex stream that bidirectional methods take. */
export class JsonStream extends Duplex {
  private readonly documents: AsyncIterator<unknown>;

  /** @param toDocument converts a response message to JSON */
  constructor(
    requests: AsyncIterable<unknown>,
    private readonly response: ServerResponse,
    private readonly toDocument: (message: unknown) => object,
  ) {
    super({ objectMode: true, autoDestroy: false });
    this.documents = requests[Symbol.asyncIterator]();
    response.once('close', () => this.destroy());
  }

  /** Call when the method has ended. Stops reading requests. */
  finish(): void {
    this.destroy();
  }

  override _read(): void {
    this.documents.next().then(
      ({ done, value }) => this.push(done === true ? null : value),
      (error: Error) => this.destroy(error),
    );
  }

  override _write(message: unknown, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    beginLines(this.response);
    this.response.write(`${JSON.stringify(this.toDocument(message))}\n`, (error) => done(error));
  }
}
