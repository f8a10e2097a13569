import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';

/** Stores documents of bulk requests by their ids, on loopback. Every fifth request is refused for lack of capacity. */
export class MockElasticsearch {
  private readonly documents = new Map<string, string>();
  private requests = 0;
  private readonly server = createServer((request, response) => {
    void buffer(request).then((bytes) => {
      const lines = gunzipSync(bytes).toString('utf8').trimEnd().split('\n');
      const isBusy = ++this.requests % 5 === 0;
      const items: object[] = [];
      for (let line = 0; line < lines.length; line += 2) {
        const { create } = JSON.parse(lines[line] ?? '') as { create: { _id: string } };
        const { message } = JSON.parse(lines[line + 1] ?? '') as { message: string };
        const status = isBusy ? 429 : this.documents.has(create._id) ? 409 : 201;
        if (status === 201) this.documents.set(create._id, message);
        items.push({ create: { status } });
      }
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ errors: isBusy, items }));
    });
  });

  get messages(): string[] {
    return [...this.documents.values()];
  }

  async start(): Promise<string> {
    this.server.listen(0, '127.0.0.1');
    await once(this.server, 'listening');
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  stop(): void {
    this.server.close();
    this.server.closeAllConnections();
  }
}
