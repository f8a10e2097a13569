import { createHash } from 'node:crypto';
import { type OpenApiObject, type OpenApiV3Index } from '#api';
import { type Clock } from '#machinery';
import { type ExtensionServer } from './extension-server';
import { fetchDocument } from './fetch-document';
import { isAvailable, type RemoteApi, type RemoteApis } from './remote-apis';

/** Upstream's interval. */
const freshMs = 60_000;
const maximumBytes = 32 << 20;

/** An OpenAPI document of an extension API server. */
export interface RemoteDocument {
  /** `/apis/<group>/<version>`: the paths that the server may describe. */
  readonly prefix: string;
  readonly content: OpenApiObject;
}

interface Kept {
  readonly server: ExtensionServer;
  readonly fetchedAt: number;
  readonly hash: string;
  readonly document: RemoteDocument | undefined;
}

/**
 * The OpenAPI documents of extension API servers. They are read when a client asks for them, and at most once a minute.
 * The last document of a server remains while it does not respond.
 */
export class RemoteDocuments {
  private readonly kept = new Map<string, Kept>();
  private last: readonly RemoteDocument[] = [];

  constructor(
    private readonly apis: RemoteApis,
    /** `/openapi/v2` or `/openapi/v3`. */
    private readonly path: string,
    private readonly clock: Clock,
  ) {}

  /** The array is the same until a document changes. */
  async read(): Promise<readonly RemoteDocument[]> {
    const names = [...this.apis.names].sort();
    for (const [name, { server }] of this.kept) if (this.apis.get(name)?.server !== server) this.kept.delete(name);
    const found = await Promise.all(names.map((name) => this.readOne(name)));
    const documents = found.filter((document) => document !== undefined);
    const isSame = documents.length === this.last.length && documents.every((one, index) => one === this.last[index]);
    return isSame ? this.last : (this.last = documents);
  }

  private async readOne(name: string): Promise<RemoteDocument | undefined> {
    const api = this.apis.get(name);
    const kept = this.kept.get(name);
    const now = this.clock.monotonic();
    if (api === undefined || !isAvailable(api.apiService) || (kept !== undefined && now - kept.fetchedAt < freshMs)) {
      return kept?.document;
    }
    const next = await this.fetch(api, kept).catch(() => ({ hash: '', document: kept?.document }));
    this.kept.set(name, { ...next, server: api.server, fetchedAt: now });
    return next.document;
  }

  private async fetch(
    { apiService, server }: RemoteApi,
    kept: Kept | undefined,
  ): Promise<Pick<Kept, 'hash' | 'document'>> {
    const { status, body } = await fetchDocument(server, this.path, maximumBytes);
    // Servers without OpenAPI.
    if (status !== 200) return { hash: '', document: undefined };
    const hash = createHash('sha256').update(body).digest('base64');
    if (kept?.hash === hash) return kept;
    const { group = '', version = '' } = apiService.spec ?? {};
    const content = JSON.parse(body.toString('utf8')) as OpenApiObject | null;
    return { hash, document: content === null ? undefined : { prefix: `/apis/${group}/${version}`, content } };
  }
}

/** The entries that an extension API server may add to the index of `/openapi/v3`. */
export function indexEntries(documents: readonly RemoteDocument[]): OpenApiV3Index['paths'] {
  return Object.fromEntries(
    documents.flatMap(({ prefix, content }) => {
      const key = prefix.slice(1);
      const url = (content as Partial<OpenApiV3Index>).paths?.[key]?.serverRelativeURL;
      return typeof url === 'string' && url.startsWith(`/openapi/v3${prefix}`)
        ? [[key, { serverRelativeURL: url }]]
        : [];
    }),
  );
}
