import { Controller, Get, Query, Res } from '@nestjs/common';
import { type FastifyReply } from 'fastify';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { forbidden, type GroupResource } from '#machinery';
import { AccessReviews, type ListedResource } from '../sessions/access-reviews';
import { type Session } from '../sessions/session';
import { CurrentSession } from '../sessions/session.guard';
import { allPages, changeCells, changeColumns, csvFile, eventCells, eventColumns } from './export';
import { continueToken, type HistoryQuery, readHistoryQuery } from './history-query';
import { HistoryReader, type Page, type UsageRow } from './history-reader.service';

type Parameters = Readonly<Record<string, string | undefined>>;
type Row = { readonly id: string; readonly time: string };

/** What the API forgets, for users who may list the objects that it is about. */
@Controller('api/history')
export class HistoryController {
  constructor(
    private readonly reader: HistoryReader,
    private readonly access: AccessReviews,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  @Get('events')
  async events(
    @CurrentSession() session: Session,
    @Query() parameters: Parameters,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<unknown> {
    const query = this.read(parameters);
    await this.require(session, { group: '', resource: 'events', namespace: query.namespace });
    const read = (page: HistoryQuery) => this.reader.events(page);
    if (query.format === 'json') return listOf(await read(query));
    return this.download(reply, 'events', csvFile(eventColumns, allPages(query, read), eventCells));
  }

  @Get('changes')
  async changes(
    @CurrentSession() session: Session,
    @Query() parameters: Parameters,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<unknown> {
    const query = this.read(parameters);
    const resources = await this.visible(session, query, await this.reader.resources(query));
    const read = (page: HistoryQuery) => this.reader.changes(page, resources);
    if (query.format === 'json') return listOf(await read(query));
    return this.download(reply, 'changes', csvFile(changeColumns, allPages(query, read), changeCells));
  }

  @Get('metrics')
  async metrics(
    @CurrentSession() session: Session,
    @Query() parameters: Parameters,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<unknown> {
    const query = this.read(parameters);
    const isClaim = query.kind === 'PersistentVolumeClaim';
    const listed = isClaim
      ? { group: 'servers.nestor.dev', resource: 'volumes' }
      : { group: 'metrics.k8s.io', resource: query.kind === 'Node' ? 'nodes' : 'pods' };
    await this.require(session, { ...listed, namespace: query.namespace });
    const { resolution, rows } = await this.reader.usage(query, this.dependencies.clock.now());
    if (query.format === 'json') return { resolution, items: rows };
    const measures: (keyof UsageRow)[] = isClaim ? ['storage'] : ['cpu', 'memory', 'received', 'sent'];
    const columns = ['time', 'namespace', 'name', ...measures] as const;
    const cellsOf = (row: UsageRow) => columns.map((column) => row[column] ?? '');
    return this.download(reply, 'metrics', csvFile(columns, rows, cellsOf));
  }

  private read(parameters: Parameters): HistoryQuery {
    return readHistoryQuery(parameters, this.dependencies.clock.now());
  }

  private async require(session: Session, listed: ListedResource): Promise<void> {
    if (await this.access.mayList(session, listed)) return;
    const where = listed.namespace === '' ? 'at the cluster scope' : `in the namespace "${listed.namespace}"`;
    throw forbidden(listed, '', `User "${session.user.name}" cannot list them ${where}`);
  }

  /** Objects may be of many kinds: the response has those that the user may list. */
  private async visible(
    session: Session,
    { namespace }: HistoryQuery,
    resources: readonly GroupResource[],
  ): Promise<readonly GroupResource[]> {
    if (await this.access.mayList(session, { group: '*', resource: '*', namespace })) return resources;
    const allowed = await Promise.all(
      resources.map((resource) => this.access.mayList(session, { ...resource, namespace })),
    );
    return resources.filter((_, index) => allowed[index]);
  }

  private download<T>(reply: FastifyReply, name: string, file: T): T {
    void reply.header('content-type', 'text/csv; charset=utf-8');
    void reply.header('content-disposition', `attachment; filename="${name}.csv"`);
    return file;
  }
}

function listOf({ rows: items, isLast }: Page<Row>): object {
  const last = items.at(-1);
  return { items, ...(last === undefined || isLast ? {} : { continue: continueToken(last) }) };
}
