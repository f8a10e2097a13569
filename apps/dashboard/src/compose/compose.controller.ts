import { PassThrough } from 'node:stream';
import { Controller, Param, Post, Req, Res } from '@nestjs/common';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { type ClusterAccess, createKubeconfigClient } from '#client';
import type { Reporter, Session as ComposeSession } from '#compose/engine';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { ApiError, errorMessage, PeriodicTask, unauthorized, UserError } from '#machinery';
import { PlanChangedError } from '#plans';
import type { Progress } from '#servers-api';
import { ApiServers } from '../cluster/api-servers';
import { JsonBody } from '../json-body';
import { type Session } from '../sessions/session';
import { SessionFinder } from '../sessions/session-finder';
import { SessionStreams } from '../sessions/session-streams';
import { CurrentSession } from '../sessions/session.guard';
import { type ActionTarget, type ComposeAction, parseAction } from './compose-action';

const KEEP_ALIVE_MS = 15_000;
const WAIT_TIMEOUT_SECONDS = 600;

@Controller('api/compose')
export class ComposeController {
  constructor(
    private readonly apiServers: ApiServers,
    private readonly sessions: SessionFinder,
    private readonly streams: SessionStreams,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  /**
   * Responds with a `Progress` on each line. The action outlives the request, but not the session. A release that the cluster's
   * release controller carries out outlives both.
   */
  @Post(':namespace/:project/:action')
  async act(
    @CurrentSession() { id }: Session,
    @JsonBody() body: unknown,
    @Param() target: ActionTarget,
    @Req() request: FastifyRequest,
    @Res() reply: FastifyReply,
  ): Promise<void> {
    const { clock, logger } = this.dependencies;
    const action = parseAction(target, body);
    const { ProjectObjects } = await import('#compose/engine');
    const access = await this.findAccess(request);
    const client = createKubeconfigClient(access, { userAgent: 'nestor-dashboard' });
    const remove = this.streams.add(id, () => void client.close());
    const lines = new PassThrough();
    const send = (progress: Progress): void => {
      if (lines.writable) lines.write(`${JSON.stringify(progress)}\n`);
    };
    const keepAlive = new PeriodicTask(clock, KEEP_ALIVE_MS, async () => send({}));
    const reporter = createReporter(send);
    const objects = new ProjectObjects(client, clock, target.project, target.namespace);
    const source = { cwd: '/', env: {}, projectName: target.project, note: reporter.note };
    const prompt = {
      offer: (planDigest: string, _question: unknown, risks: Progress['risks']) => send({ planDigest, risks }),
    };
    const session = { cluster: { client, access }, objects, reporter, source, prompt };
    void reply.type('application/x-ndjson').send(lines);
    keepAlive.start();
    try {
      await runAction(session, action);
      send({ done: true });
    } catch (err) {
      if (!(err instanceof UserError || err instanceof ApiError)) logger.error({ err, ...target }, 'internal error');
      send({ error: errorMessage(err), changedPlan: err instanceof PlanChangedError ? err.changedPlan : undefined });
    } finally {
      remove();
      lines.end();
      await Promise.all([keepAlive.stop(), client.close()]);
    }
  }

  /** An OIDC token may expire during an action, so `reload` reads the session again. */
  private async findAccess(request: FastifyRequest): Promise<ClusterAccess> {
    const session = await this.sessions.find(request);
    if (session === undefined) throw unauthorized();
    const server = await this.apiServers.findServer(session.credentials);
    return { ...server, context: '', reload: () => this.findAccess(request) };
  }
}

async function runAction(session: ComposeSession, options: ComposeAction): Promise<void> {
  const engine = await import('#compose/engine');
  switch (options.action) {
    case 'restart':
      return engine.restart(session, options.services, { ...options, deps: true });
    case 'rollback':
      return engine.rollback(session, { ...options, waitTimeout: WAIT_TIMEOUT_SECONDS });
    case 'set-variable':
      return engine.setVariable(session, { ...options, waitTimeout: WAIT_TIMEOUT_SECONDS });
    case 'cancel':
      return engine.cancel(session, options);
  }
}

/** No action builds images or copies the output of containers. */
function createReporter(send: (progress: Progress) => void): Reporter {
  return {
    say: (text) => send({ text }),
    sayProblem: (warning) => send({ warning }),
    note: (_, warning) => send({ warning }),
    startProgress: () => ({ show: () => undefined, end: () => undefined }),
    escape: (text) => text,
    builderStdio: () => 'ignore',
    stdout: new PassThrough(),
    stderr: new PassThrough(),
  };
}
