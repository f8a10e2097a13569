import { Controller, Delete, Get, HttpCode, Post, Req, Res } from '@nestjs/common';
import { type FastifyReply, type FastifyRequest } from 'fastify';
import { InjectConfig } from '#controller';
import { ignoring } from '#machinery';
import { ApiServers } from '../cluster/api-servers';
import { type SessionUser } from '../cluster/credentials';
import { type DashboardConfig } from '../config';
import { JsonBody } from '../json-body';
import { clientAddress } from './client-address';
import { SessionCookie } from './cookie';
import { type Session } from './session';
import { SessionStreams } from './session-streams';
import { CurrentSession, Public } from './session.guard';
import { SessionFinder } from './session-finder';
import { SessionStore } from './session-store';
import { SignInService } from './sign-in.service';

interface SessionResponse {
  readonly user: SessionUser;
  readonly csrfToken: string;
  readonly cluster: string;
  readonly version: string;
  readonly hasServers: boolean;
  readonly forwardsPorts: boolean;
}

@Controller('api/session')
export class SessionController {
  constructor(
    private readonly cookie: SessionCookie,
    private readonly finder: SessionFinder,
    private readonly store: SessionStore,
    private readonly signIns: SignInService,
    private readonly streams: SessionStreams,
    private readonly apiServers: ApiServers,
    @InjectConfig() private readonly config: Pick<
      DashboardConfig,
      'clusterName' | 'hasServers' | 'forwardsPorts' | 'oidc'
    >,
  ) {}

  @Get()
  @Public()
  async read(@Req() { raw }: FastifyRequest, @Res({ passthrough: true }) reply: FastifyReply): Promise<object> {
    const session = await this.finder.find(raw);
    // Unauthorized: the token of the session has expired.
    const described = session && (await ignoring(this.describe(session), 'Unauthorized'));
    if (described !== undefined) return described;
    void reply.code(401);
    return { oidc: this.config.oidc !== undefined };
  }

  @Post()
  @HttpCode(200)
  @Public()
  async create(
    @JsonBody() body: unknown,
    @Req() { raw }: FastifyRequest,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<SessionResponse> {
    const { secret, session } = await this.signIns.signIn(body, clientAddress(raw));
    void reply.header('set-cookie', this.cookie.with(secret));
    return this.describe(session);
  }

  /** For `nestor dashboard`: a code for the link `/login#code=…`. */
  @Post('links')
  @Public()
  async createLink(@JsonBody() body: unknown, @Req() { raw }: FastifyRequest): Promise<{ readonly code: string }> {
    return { code: await this.signIns.createLink(body, clientAddress(raw)) };
  }

  @Delete()
  @HttpCode(204)
  async delete(@CurrentSession() session: Session, @Res({ passthrough: true }) reply: FastifyReply): Promise<void> {
    await this.store.delete(session);
    this.streams.close(session.id);
    void reply.header('set-cookie', this.cookie.ended);
  }

  private async describe({ user, csrfToken, credentials }: Session): Promise<SessionResponse> {
    const { clusterName: cluster, hasServers, forwardsPorts } = this.config;
    return { user, csrfToken, cluster, hasServers, forwardsPorts, version: await this.apiServers.version(credentials) };
  }
}
