import { inBatches } from '#machinery';
import { type Logger } from '#telemetry';
import { type LogEntry } from '../search/entry';
import { type Connection } from './connection';
import { type Destination, type ForwardedLine, Unavailable } from './destination';

/** Loki's default limits are 4 MB a second for each tenant, and 256 KB a line. */
const maximumCharacters = 1_000_000;
const maximumLineBytes = 200_000;
/** Loki's errors about single lines, which it would refuse again. Any other error is about its configuration, or about ours. */
const lineError = /timestamp too (?:old|new)|too far behind|out of order|max entry size/i;

/** Loki, by the push API. Lines with the same time and text are stored once, so they can be sent again. */
export class Loki implements Destination {
  private sendsLevels = true;

  constructor(
    private readonly connection: Connection,
    /** Needed if Loki has several tenants. */
    private readonly tenant: string | undefined,
    private readonly logger?: Logger,
  ) {}

  async send(lines: readonly ForwardedLine[], signal: AbortSignal): Promise<readonly string[]> {
    const refused: string[] = [];
    for (const part of inBatches(lines, ({ entry }) => entry.message.length, maximumCharacters))
      refused.push(...(await this.push(part, signal)));
    return refused;
  }

  private async push(lines: readonly ForwardedLine[], signal: AbortSignal): Promise<readonly string[]> {
    const headers = {
      'content-type': 'application/json',
      ...(this.tenant === undefined ? {} : { 'x-scope-orgid': this.tenant }),
    };
    const body = JSON.stringify({ streams: streamsOf(lines, this.sendsLevels) });
    const { status, text } = await this.connection.post('loki/api/v1/push', body, headers, signal);
    // A page with the status 200 comes from a proxy, such as one that asks to sign in.
    if (status === 204 || (status === 200 && !text.trimStart().startsWith('<'))) return [];
    if (status === 400 && this.sendsLevels && text.includes('structured metadata')) {
      this.sendsLevels = false;
      this.logger?.warn(
        { reason: text.slice(0, 300) },
        'Loki refuses structured metadata: lines are sent without their level',
      );
      return this.push(lines, signal);
    }
    if (status === 413 || (status === 400 && lineError.test(text)))
      return this.findRefused(lines, text.trim() || 'the line is too large', signal);
    throw new Unavailable(`Loki refuses lines with ${status}: ${text.slice(0, 300)}`);
  }

  /** Loki may describe only one of the lines that it refuses, so the others are sent again until the fate of each is known. */
  private async findRefused(
    lines: readonly ForwardedLine[],
    reason: string,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    // Ingesters count the lines that they refuse, and store the others.
    const [, ignored, total] = /total ignored: (\d+) out of (\d+)/.exec(reason) ?? [];
    if (Number(total) === lines.length) return lines.slice(0, Number(ignored)).map(() => reason);
    if (lines.length === 1) return [reason];
    const oldest = Date.parse(/too old.*oldest acceptable timestamp is: (\S+?)[,;]?(?:\s|$)/.exec(reason)?.[1] ?? '');
    const recent = lines.filter(({ entry }) => !(Date.parse(entry.time) < oldest));
    const refused = lines.slice(recent.length).map(() => reason);
    const middle = refused.length > 0 ? 0 : Math.ceil(lines.length / 2);
    for (const part of [recent.slice(0, middle), recent.slice(middle)]) {
      if (part.length > 0) refused.push(...(await this.push(part, signal)));
    }
    return refused;
  }
}

/** Lines by their labels. There are few labels, since each combination of values is a stream of its own. */
function streamsOf(lines: readonly ForwardedLine[], hasLevels: boolean): object[] {
  const streams = new Map<string, { readonly stream: object; readonly values: unknown[] }>();
  for (const { entry, nanoseconds } of lines) {
    const stream = labelsOf(entry);
    const key = JSON.stringify(stream);
    const known = streams.get(key) ?? { stream, values: [] };
    known.values.push([nanoseconds, truncated(entry.message), ...(hasLevels ? [{ level: entry.level }] : [])]);
    streams.set(key, known);
  }
  return [...streams.values()];
}

function truncated(message: string): string {
  const isShort = Buffer.byteLength(message) <= maximumLineBytes;
  return isShort ? message : Buffer.from(message).toString('utf8', 0, maximumLineBytes);
}

function labelsOf({ namespace, pod, container, node, stream }: LogEntry): Readonly<Record<string, string>> {
  return { job: 'nestor', namespace, pod, container, node, stream };
}
