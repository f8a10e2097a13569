import { type IncomingMessage } from 'node:http';
import { type CanActivate, createParamDecorator, type ExecutionContext, Injectable, SetMetadata } from '@nestjs/common';
import { Reflector } from '@nestjs/core';
import { type FastifyRequest } from 'fastify';
import { InjectConfig } from '#controller';
import { type ApiError, forbidden, unauthorized } from '#machinery';
import { secretsEqual } from '#pki';
import { type DashboardConfig } from '../config';
import { isSameOrigin } from './origin';
import { type Session } from './session';
import { SessionFinder } from './session-finder';

const PUBLIC = 'public route';
const safeMethods = new Set(['GET', 'HEAD', 'OPTIONS']);

/** Marks a controller or route that needs no session. */
export const Public = (): ClassDecorator & MethodDecorator => SetMetadata(PUBLIC, true);

const sessions = new WeakMap<IncomingMessage, Session>();

/** The session of the request. */
export const CurrentSession = createParamDecorator((_: unknown, context: ExecutionContext): Session => {
  const session = sessions.get(context.switchToHttp().getRequest<FastifyRequest>().raw);
  if (session === undefined) throw new Error('a public route has no session');
  return session;
});

/** Requires a session, and for changes that the request comes from the page and has its CSRF token. */
@Injectable()
export class SessionGuard implements CanActivate {
  constructor(
    private readonly reflector: Reflector,
    private readonly finder: SessionFinder,
    @InjectConfig() private readonly config: Pick<DashboardConfig, 'publicUrl'>,
  ) {}

  async canActivate(context: ExecutionContext): Promise<boolean> {
    const { raw } = context.switchToHttp().getRequest<FastifyRequest>();
    const isChange = !safeMethods.has(raw.method ?? '');
    if (isChange && !isSameOrigin(raw, this.config.publicUrl)) throw refused('the request comes from another site');
    if (this.reflector.getAllAndOverride(PUBLIC, [context.getHandler(), context.getClass()])) return true;
    const session = await this.finder.find(raw);
    if (session === undefined) throw unauthorized();
    if (isChange && !secretsEqual(String(raw.headers['x-csrf-token']), session.csrfToken)) {
      throw refused("the header x-csrf-token is not the session's csrfToken");
    }
    sessions.set(raw, session);
    return true;
  }
}

function refused(cause: string): ApiError {
  return forbidden({ group: '', resource: '' }, '', cause);
}
