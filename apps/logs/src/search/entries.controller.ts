import { Controller, Get, Param, Query, Req, Res } from '@nestjs/common';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { Readable } from 'node:stream';
import { InjectClock, InjectConfig } from '#controller';
import { type Clock } from '#machinery';
import { type LogsConfig } from '../config';
import { BlockReader, type StoredLine } from '../storage/block-reader';
import { apiVersion, formatMicroseconds, toEntries } from './entry';
import { type FollowedLines, followLines } from './follower';
import { countLines } from './histogram';
import { LogAccess, type Membership } from './log-access';
import { countOf, flagOf, type Parameters, readToken, selectionOf, textOf, writeToken } from './parameters';
import { findLines } from './search';
import { type SelectedSources, Sources } from './sources';

const defaultLimit = 500;
const maximumLimit = 10_000;
const defaultBuckets = 60;
const maximumBuckets = 1000;

/** Stored lines, for users who may read the logs of pods. */
@Controller(`apis/${apiVersion}`)
export class EntriesController {
  private readonly blocks: BlockReader;
  private readonly sources: Sources;

  constructor(
    private readonly access: LogAccess,
    @InjectClock() private readonly clock: Clock,
    @InjectConfig() config: LogsConfig,
  ) {
    this.blocks = new BlockReader(config.database.source);
    this.sources = new Sources(config.database.source);
  }

  @Get(['entries', 'namespaces/:namespace/entries'])
  async entries(
    @Req() { raw }: FastifyRequest,
    @Res() reply: FastifyReply,
    @Query() parameters: Parameters,
    @Param('namespace') namespace?: string,
  ): Promise<void> {
    const membership = await this.access.check(raw, namespace);
    const isFollowing = flagOf(parameters, 'follow') || flagOf(parameters, 'watch');
    if (isFollowing) return this.follow(reply, parameters, namespace, membership);
    void reply.send(await this.list(parameters, namespace, membership));
  }

  @Get(['histogram', 'namespaces/:namespace/histogram'])
  async histogram(
    @Req() { raw }: FastifyRequest,
    @Query() parameters: Parameters,
    @Param('namespace') namespace?: string,
  ): Promise<object> {
    const membership = await this.access.check(raw, namespace);
    const { clock } = this;
    const now = clock.now();
    const { query, sources, since, until = now * 1000 } = selectionOf(parameters, namespace, now);
    const search = {
      query,
      ...(await this.sources.select(sources, membership?.incarnation)),
      since,
      until,
      below: await this.blocks.nextNumber(),
      buckets: Math.max(1, countOf(parameters, 'buckets', defaultBuckets, maximumBuckets)),
    };
    const { start, interval, counts, isEstimated } = await countLines(this.blocks, search, clock);
    const buckets = counts.map((one, index) => ({ time: formatMicroseconds(start + index * interval), counts: one }));
    return { kind: 'LogHistogram', apiVersion, intervalSeconds: interval / 1e6, isEstimated, buckets };
  }

  private async list(
    parameters: Parameters,
    namespace: string | undefined,
    membership: Membership | undefined,
  ): Promise<object> {
    const { clock } = this;
    const { query, sources, since, until } = selectionOf(parameters, namespace, clock.now());
    const token = textOf(parameters, 'continue');
    const after = token === undefined ? undefined : readToken(token);
    const below = after?.below ?? (await this.blocks.nextNumber());
    const selected = await this.sources.select(sources, membership?.incarnation);
    const search = {
      query,
      ...selected,
      since,
      until,
      below,
      after,
      limit: Math.max(1, countOf(parameters, 'limit', defaultLimit, maximumLimit)),
      order: textOf(parameters, 'order') === 'oldest-first' ? 'oldest-first' : 'newest-first',
    } as const;
    const { lines, next } = await findLines(this.blocks, search, clock);
    const metadata = {
      resourceVersion: String(below),
      ...(next === undefined ? {} : { continue: writeToken({ ...next, below }) }),
    };
    const items = await toEntries(lines, this.sources);
    // Lets a client tell a misspelled name from a query without matching lines.
    return { kind: 'LogEntryList', apiVersion, metadata, items, selectedContainers: countContainers(selected, lines) };
  }

  /** Sends lines that are stored from now on, or after `resourceVersion`, as events of a watch. */
  private async follow(
    reply: FastifyReply,
    parameters: Parameters,
    namespace: string | undefined,
    membership: Membership | undefined,
  ): Promise<void> {
    const { clock } = this;
    const selection = selectionOf(parameters, namespace, clock.now());
    const now = await this.blocks.nextNumber();
    const from = countOf(parameters, 'resourceVersion', now, now);
    const closed = new AbortController();
    reply.raw.once('close', () => closed.abort(new Error('the client has disconnected')));
    const context = { blocks: this.blocks, sources: this.sources, clock, membership };
    const events = followLines(context, selection, from, closed.signal);
    void reply.type('application/json').send(Readable.from(toWatchEvents(events), { objectMode: false }));
  }
}

/** A container that may be another incarnation's counts only if a line of it was found. Otherwise the count would reveal its name. */
function countContainers({ sources, uncertain }: SelectedSources, found: readonly StoredLine[]): number | undefined {
  const shown = new Set(found.map(({ source }) => source));
  return sources?.filter((id) => uncertain?.sources.has(id) !== true || shown.has(id)).length;
}

async function* toWatchEvents(lists: AsyncIterable<FollowedLines>): AsyncGenerator<string> {
  // Sends the headers at once.
  yield '\n';
  for await (const { entries, next } of lists) {
    const bookmark = { type: 'BOOKMARK', object: { metadata: { resourceVersion: String(next) } } };
    yield [...entries.map((object) => ({ type: 'ADDED', object })), bookmark]
      .map((event) => `${JSON.stringify(event)}\n`)
      .join('');
  }
}
