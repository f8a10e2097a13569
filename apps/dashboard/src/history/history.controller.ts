import { Controller, Get, Query, Res } from '@nestjs/common';
import { type FastifyReply } from 'fastify';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { type Session } from '../sessions/session';
import { CurrentSession } from '../sessions/session.guard';
import { allPages, changeCells, changeColumns, csvFile, eventCells, eventColumns } from './export';
import { HistoryAccess } from './history-access';
import { continueToken, type HistoryQuery, readHistoryQuery } from './history-query';
import { HistoryReader, type Page, type UsageRow } from './history-reader.service';

type Parameters = Readonly<Record<string, string | undefined>>;
type Row = { readonly id: string; readonly time: string };

/** What the API forgets, for users who may list the objects that it is about. */
@Controller('api/history')
export class HistoryController {
  constructor(
    private readonly reader: HistoryReader,
    private readonly access: HistoryAccess,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  @Get('events')
  async events(
    @CurrentSession() session: Session,
    @Query() parameters: Parameters,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<unknown> {
    const query = this.read(parameters);
    const incarnation = await this.access.require(session, {
      group: '',
      resource: 'events',
      namespace: query.namespace,
    });
    const read = (page: HistoryQuery) => this.reader.events(page, incarnation);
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
    const visible = await this.access.findVisible(session, query.namespace, await this.reader.resources(query));
    const read = (page: HistoryQuery) => this.reader.changes(page, visible);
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
    const incarnation = await this.access.require(session, { ...listed, namespace: query.namespace });
    const { resolution, rows } = await this.reader.usage(query, this.dependencies.clock.now(), incarnation);
    if (query.format === 'json') return { resolution, items: rows };
    const measures: (keyof UsageRow)[] = isClaim ? ['storage'] : ['cpu', 'memory', 'received', 'sent'];
    const columns = ['time', 'namespace', 'name', ...measures] as const;
    const cellsOf = (row: UsageRow) => columns.map((column) => row[column] ?? '');
    return this.download(reply, 'metrics', csvFile(columns, rows, cellsOf));
  }

  private read(parameters: Parameters): HistoryQuery {
    return readHistoryQuery(parameters, this.dependencies.clock.now());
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
