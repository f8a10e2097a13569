import { Injectable } from '@nestjs/common';
import { In, LessThan, MoreThan, type Repository } from 'typeorm';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { storableJson, storableText } from '#postgres';
import { type Credentials, type SessionUser } from '../cluster/credentials';
import { type DashboardConfig } from '../config';
import { DatabaseService } from '../database/database.service';
import { SessionEntity } from '../database/session.entity';
import { SignInLinkEntity } from '../database/sign-in-link.entity';
import { createSecret, digestOf, SecretBox } from './secret-box';
import { type Session } from './session';

const SESSION_MS = 12 * 3_600_000;
const LINK_MS = 5 * 60_000;
/** How long a session is served from the cache. A sign-out at another replica takes effect after this time. */
const FRESH_MS = 15_000;
const MAX_CACHED = 1_000;

/** Sessions and one-time links in the database. */
@Injectable()
export class SessionStore {
  private readonly box: SecretBox;
  /** By secret. */
  private readonly cache = new Map<string, { readonly session: Session; readonly readAt: number }>();

  constructor(
    private readonly database: DatabaseService,
    @InjectConfig() config: Pick<DashboardConfig, 'sessionSecret'>,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {
    this.box = new SecretBox(config.sessionSecret);
  }

  /** @returns the secret for the cookie */
  async create(
    user: SessionUser,
    credentials: Credentials,
  ): Promise<{ readonly secret: string; readonly session: Session }> {
    const secret = createSecret();
    const expiresAt = this.in(SESSION_MS);
    await this.deleteExpired();
    await this.sessions.insert({
      id: digestOf(secret),
      userName: storableText(user.name),
      groups: JSON.parse(storableJson(user.groups)) as string[],
      credentials: this.box.seal(secret, credentials),
      expiresAt,
    });
    const session = this.sessionOf(secret, user, credentials, expiresAt);
    this.remember(secret, session);
    return { secret, session };
  }

  /** Replaces the credentials of a session, after its token was renewed. */
  async renew(secret: string, session: Session, credentials: Credentials): Promise<Session> {
    const id = Buffer.from(session.id, 'hex');
    await this.sessions.update({ id }, { credentials: this.box.seal(secret, credentials) });
    const renewed = { ...session, credentials };
    this.remember(secret, renewed);
    return renewed;
  }

  /** Undefined if the session has ended. While the database does not respond, sessions that were used before go on. */
  async find(secret: string): Promise<Session | undefined> {
    const known = this.cache.get(secret);
    const isCurrent = known !== undefined && known.session.expiresAt.getTime() > this.dependencies.clock.now();
    if (isCurrent && this.dependencies.clock.monotonic() - known.readAt < FRESH_MS) return known.session;
    try {
      const session = await this.read(secret);
      if (session === undefined) this.cache.delete(secret);
      else this.remember(secret, session);
      return session;
    } catch (error) {
      if (isCurrent) return known.session;
      throw error;
    }
  }

  async delete(session: Session): Promise<void> {
    for (const [secret, known] of this.cache) if (known.session.id === session.id) this.cache.delete(secret);
    await this.sessions.delete({ id: Buffer.from(session.id, 'hex') });
  }

  /** The IDs among these whose sessions have not ended. */
  async existing(ids: readonly string[]): Promise<ReadonlySet<string>> {
    const where = { id: In(ids.map((id) => Buffer.from(id, 'hex'))), expiresAt: MoreThan(this.in(0)) };
    const rows = await this.sessions.find({ select: { id: true }, where });
    return new Set(rows.map(({ id }) => id.toString('hex')));
  }

  /** @returns the code for a link that signs in once */
  async createLink(credentials: Credentials): Promise<string> {
    const code = createSecret();
    await this.links.insert({
      id: digestOf(code),
      credentials: this.box.seal(code, credentials),
      expiresAt: this.in(LINK_MS),
    });
    return code;
  }

  /** The credentials of a link, which is deleted. Undefined if it was used or has expired. */
  async redeemLink(code: string): Promise<Credentials | undefined> {
    const result = await this.links
      .createQueryBuilder()
      .delete()
      .where('id = :id AND expires_at > :now', { id: digestOf(code), now: this.in(0) })
      .returning('credentials')
      .execute();
    const [row] = result.raw as readonly { readonly credentials: Buffer }[];
    return row === undefined ? undefined : (this.box.open(code, row.credentials) as Credentials | undefined);
  }

  private async read(secret: string): Promise<Session | undefined> {
    const row = await this.sessions.findOneBy({ id: digestOf(secret), expiresAt: MoreThan(this.in(0)) });
    if (row === null) return undefined;
    const credentials = this.box.open(secret, row.credentials) as Credentials | undefined;
    if (credentials === undefined) return undefined;
    return this.sessionOf(secret, { name: row.userName, groups: row.groups }, credentials, row.expiresAt);
  }

  private async deleteExpired(): Promise<void> {
    const expired = { expiresAt: LessThan(this.in(0)) };
    await Promise.all([this.sessions.delete(expired), this.links.delete(expired)]);
  }

  private sessionOf(secret: string, user: SessionUser, credentials: Credentials, expiresAt: Date): Session {
    const id = digestOf(secret).toString('hex');
    return { id, user, credentials, expiresAt, csrfToken: this.box.csrfToken(secret) };
  }

  private remember(secret: string, session: Session): void {
    this.cache.delete(secret);
    this.cache.set(secret, { session, readAt: this.dependencies.clock.monotonic() });
    const [oldest] = this.cache.keys();
    if (this.cache.size > MAX_CACHED && oldest !== undefined) this.cache.delete(oldest);
  }

  private in(ms: number): Date {
    return new Date(this.dependencies.clock.now() + ms);
  }

  private get sessions(): Repository<SessionEntity> {
    return this.database.repository(SessionEntity);
  }

  private get links(): Repository<SignInLinkEntity> {
    return this.database.repository(SignInLinkEntity);
  }
}
