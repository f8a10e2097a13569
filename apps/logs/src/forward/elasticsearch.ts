import { type Clock, delay, inBatches } from '#machinery';
import { type Connection } from './connection';
import { type Destination, type ForwardedLine, Unavailable } from './destination';

interface BulkItem {
  readonly _index?: string;
  readonly status?: number;
  readonly error?: { readonly type?: string; readonly reason?: string };
}

/** Servers accept requests of 100 MB by default, but recommend far smaller ones. */
const maximumCharacters = 5_000_000;
const maximumAttempts = 5;
const firstDelayMs = 1000;

/**
 * Elasticsearch and OpenSearch, by the bulk API. Each line has an id, so that one that is sent again is not stored twice. The indices have the
 * day in their names: `nestor-logs-2026.12.23`.
 */
export class Elasticsearch implements Destination {
  constructor(
    private readonly connection: Connection,
    private readonly index: string,
    private readonly clock: Clock,
  ) {}

  async send(lines: readonly ForwardedLine[], signal: AbortSignal): Promise<readonly string[]> {
    const refused: string[] = [];
    const operations = lines.map((line) => this.operationOf(line));
    for (const part of inBatches(operations, ({ length }) => length, maximumCharacters))
      refused.push(...(await this.sendAll(part, signal)));
    return refused;
  }

  /** Repeats the operations that the server has no capacity for. */
  private async sendAll(operations: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
    const refused: string[] = [];
    /** Indices that have accepted a line. */
    const working = new Set<string | undefined>();
    let rest = operations;
    for (let attempt = 1; ; attempt++) {
      const headers = { 'content-type': 'application/x-ndjson' };
      const { status, text } = await this.connection.post('_bulk', rest.join(''), headers, signal);
      if (status === 413 && rest.length > 1) {
        const middle = Math.ceil(rest.length / 2);
        const halves = [rest.slice(0, middle), rest.slice(middle)];
        for (const half of halves) refused.push(...(await this.sendAll(half, signal)));
        return refused;
      }
      if (status === 413) return [...refused, 'the line is too large'];
      if (status !== 200) throw new Unavailable(`the bulk request was refused with ${status}: ${text.slice(0, 300)}`);
      const items = parseItems(text, rest.length);
      for (const { _index, status: own } of items) if (isStored(own)) working.add(_index);
      const failed = items.filter((item) => !isStored(item.status) && !isTemporary(item.status));
      const blocking = failed.find((item) => !isAboutLine(item, working));
      if (blocking !== undefined)
        throw new Unavailable(`lines are refused with ${blocking.status}: ${reasonOf(blocking)}`);
      refused.push(...failed.map(reasonOf));
      const later = rest.filter((_, index) => isTemporary(items[index]?.status));
      if (later.length === 0) return refused;
      if (attempt === maximumAttempts) throw new Unavailable(`${later.length} lines were refused for lack of capacity`);
      rest = later;
      await delay(this.clock, firstDelayMs * 2 ** (attempt - 1), signal);
    }
  }

  private operationOf({ id, entry }: ForwardedLine): string {
    const { time, namespace, pod, container, node, workload, stream, level, message } = entry;
    const create = { _index: `${this.index}-${time.slice(0, 10).replaceAll('-', '.')}`, _id: id };
    const document = {
      '@timestamp': time,
      message,
      stream,
      log: { level },
      kubernetes: { namespace, pod: { name: pod }, container: { name: container }, node: { name: node }, workload },
    };
    return `${JSON.stringify({ create })}\n${JSON.stringify(document)}\n`;
  }
}

function parseItems(text: string, count: number): readonly BulkItem[] {
  try {
    const { items } = JSON.parse(text) as { readonly items: readonly { readonly create?: BulkItem }[] };
    if (items.length === count) return items.map(({ create }) => create ?? {});
  } catch {
    // Reported below.
  }
  throw new Unavailable(`the response to a bulk request is invalid: ${text.slice(0, 300)}`);
}

function isTemporary(status = 0): boolean {
  return status === 429 || status >= 500;
}

/** 409: the line was stored before. */
function isStored(status = 0): boolean {
  return status === 200 || status === 201 || status === 409;
}

/**
 * Whether an error would recur for this line whatever an administrator changes. All documents have the same fields, so an error that hits every
 * line of an index is about the index: its mapping, its state, or the user's rights.
 */
function isAboutLine(item: BulkItem, working: ReadonlySet<string | undefined>): boolean {
  return item.status === 400 && (working.has(item._index) || reasonOf(item).includes('immense term'));
}

function reasonOf({ status, error }: BulkItem): string {
  return `${error?.type ?? status}: ${error?.reason?.slice(0, 300) ?? ''}`;
}
