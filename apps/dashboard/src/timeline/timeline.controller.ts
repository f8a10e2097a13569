import { Controller, Get, Param } from '@nestjs/common';
import { type RawCall } from '#client';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { ApiError, badRequest, errorMessage, serviceUnavailable, UserError } from '#machinery';
import { deriveTimeline, readRecords } from '#timeline';
import { type Timeline } from '#timeline/texts';
import { ApiServers } from '../cluster/api-servers';
import { type Session } from '../sessions/session';
import { CurrentSession } from '../sessions/session.guard';

const TIMEOUT_MS = 25_000;

@Controller('api/timeline')
export class TimelineController {
  constructor(
    private readonly apiServers: ApiServers,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  @Get(':namespace/:kind/:name')
  async get(
    @CurrentSession() { credentials }: Session,
    @Param('namespace') namespace: string,
    @Param('kind') kind: string,
    @Param('name') name: string,
  ): Promise<Timeline> {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const raw = async ({ method, path, body }: RawCall): Promise<unknown> => {
      const content = body
        ? { headers: { 'content-type': 'application/json' }, body: Buffer.from(JSON.stringify(body)) }
        : {};
      try {
        return await this.apiServers.fetch(credentials, { method, path, signal, ...content });
      } catch (error) {
        throw error instanceof ApiError ? error : serviceUnavailable(`API server: ${errorMessage(error)}`);
      }
    };
    const now = this.dependencies.clock.now();
    const records = await readRecords({ raw }, { kind, namespace, name }, now).catch((error: unknown) => {
      throw error instanceof UserError ? badRequest(error.message) : error;
    });
    return deriveTimeline(records);
  }
}
