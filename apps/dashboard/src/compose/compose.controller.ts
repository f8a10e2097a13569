import { PassThrough } from 'node:stream';
import { Controller, Param, Post, Req, Res } from '@nestjs/common';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { type ClusterAccess, createKubeconfigClient } from '#client';
import type { Reporter } from '#compose/engine';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import {
  ApiError,
  badRequest,
  errorMessage,
  isObject,
  isValidLabelValue,
  PeriodicTask,
  unauthorized,
  UserError,
} from '#machinery';
import { PlanChangedError } from '#plans';
import type { Progress } from '#servers-api';
import { ApiServers } from '../cluster/api-servers';
import { JsonBody } from '../json-body';
import { type Session } from '../sessions/session';
import { SessionFinder } from '../sessions/session-finder';
import { SessionStreams } from '../sessions/session-streams';
import { CurrentSession } from '../sessions/session.guard';

type Target = Record<'namespace' | 'project' | 'action', string>;

const KEEP_ALIVE_MS = 15_000;

@Controller('api/compose')
export class ComposeController {
  constructor(
    private readonly apiServers: ApiServers,
    private readonly sessions: SessionFinder,
    private readonly streams: SessionStreams,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  /** Responds with a `Progress` on each line. The action outlives the request, but not the session. */
  @Post(':namespace/:project/:action')
  async act(
    @CurrentSession() { id }: Session,
    @JsonBody() body: unknown,
    @Param() target: Target,
    @Req() request: FastifyRequest,
    @Res() reply: FastifyReply,
  ): Promise<void> {
    const { clock, logger } = this.dependencies;
    const { services, ...options } = parseOptions(target, body);
    const engine = await import('#compose/engine');
    const access = await this.findAccess(request);
    const client = createKubeconfigClient(access, { userAgent: 'nestor-dashboard' });
    const remove = this.streams.add(id, () => void client.close());
    const lines = new PassThrough();
    const send = (progress: Progress): void => {
      if (lines.writable) lines.write(`${JSON.stringify(progress)}\n`);
    };
    const keepAlive = new PeriodicTask(clock, KEEP_ALIVE_MS, async () => send({}));
    const reporter = createReporter(send);
    const objects = new engine.ProjectObjects(client, clock, target.project, target.namespace);
    const source = { cwd: '/', env: {}, projectName: target.project, warn: reporter.warn };
    const prompt = { offer: (planDigest: string) => send({ planDigest }) };
    const session = { cluster: { client, access }, objects, reporter, source, prompt };
    void reply.type('application/x-ndjson').send(lines);
    keepAlive.start();
    try {
      if (target.action === 'rollback') await engine.rollback(session, { ...options, waitTimeout: 600 });
      else await engine.restart(session, services, { ...options, deps: true });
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

function parseOptions({ namespace, project, action }: Target, body: unknown) {
  if (action !== 'restart' && action !== 'rollback') throw badRequest('the action must be restart or rollback');
  if ([namespace, project].some((name) => name === '' || isValidLabelValue(name).length > 0))
    throw badRequest('the name of the namespace or project is invalid');
  if (!isObject(body)) throw badRequest('the body must be an object');
  const { dryRun = false, jobs = true, release, service = '', planDigest } = body;
  const fields =
    action === 'rollback' ? ['dryRun', 'planDigest', 'release', 'jobs'] : ['dryRun', 'planDigest', 'service'];
  if (Object.keys(body).some((key) => !fields.includes(key))) throw badRequest(`the fields are ${fields.join(', ')}`);
  if (typeof dryRun !== 'boolean' || typeof jobs !== 'boolean' || typeof service !== 'string')
    throw badRequest('dryRun and jobs must be booleans, and service must be a string');
  if (planDigest !== undefined && typeof planDigest !== 'string') throw badRequest('planDigest must be a string');
  if (action === 'rollback' && !Number.isInteger(release)) throw badRequest('a rollback needs the number release');
  return { dryRun, planDigest, jobs, services: service ? [service] : [], release: release as number | undefined };
}

/** Neither action builds images or copies the output of containers. */
function createReporter(send: (progress: Progress) => void): Reporter {
  return {
    say: (text) => send({ text }),
    sayProblem: (warning) => send({ warning }),
    warn: (_, warning) => send({ warning }),
    startProgress: () => ({ show: () => undefined, end: () => undefined }),
    escape: (text) => text,
    builderStdio: () => 'ignore',
    stdout: new PassThrough(),
    stderr: new PassThrough(),
  };
}
