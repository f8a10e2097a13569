import { Injectable } from '@nestjs/common';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { ApiError, badRequest, isObject, tooManyRequests, unauthorized } from '#machinery';
import { ApiServers } from '../cluster/api-servers';
import { type Credentials } from '../cluster/credentials';
import { AttemptLimiter } from './attempt-limiter';
import { credentialsOf } from './kubeconfig-credentials';
import { type Session } from './session';
import { SessionStore } from './session-store';

const MAX_TOKEN_LENGTH = 16_384;

/** Signs in with what the page or the command line sends. */
@Injectable()
export class SignInService {
  private readonly limiter: AttemptLimiter;

  constructor(
    private readonly store: SessionStore,
    private readonly apiServers: ApiServers,
    @InjectDependencies() { clock }: ControllerDependencies,
  ) {
    this.limiter = new AttemptLimiter(clock);
  }

  /**
   * @param body `{ token }`, `{ kubeconfig }` or `{ code }` of a link
   * @param address of the client
   * @throws Unauthorized if the cluster does not know the user, and TooManyRequests after several failures
   */
  signIn(body: unknown, address: string): Promise<{ readonly secret: string; readonly session: Session }> {
    return this.attempt(address, async () => this.open(await this.credentialsIn(body)));
  }

  /** Creates a session for credentials that the API server accepts. */
  async open(credentials: Credentials): Promise<{ readonly secret: string; readonly session: Session }> {
    return this.store.create(await this.apiServers.whoAmI(credentials), credentials);
  }

  /** @returns the code of a link that signs in once, with the credentials in `body` */
  createLink(body: unknown, address: string): Promise<string> {
    return this.attempt(address, async () => {
      const credentials = await this.credentialsIn(body);
      await this.apiServers.whoAmI(credentials);
      return this.store.createLink(credentials);
    });
  }

  private async credentialsIn(body: unknown): Promise<Credentials> {
    const { token, kubeconfig, code } = isObject(body) ? body : {};
    if (typeof token === 'string' && /^[\x21-\x7e]+$/.test(token.trim()) && token.length < MAX_TOKEN_LENGTH) {
      return { token: token.trim() };
    }
    if (typeof kubeconfig === 'string') return credentialsOf(kubeconfig);
    if (typeof code !== 'string') throw badRequest('a token, kubeconfig or code is required');
    const credentials = await this.store.redeemLink(code);
    if (credentials === undefined) throw unauthorized();
    return credentials;
  }

  private async attempt<T>(address: string, work: () => Promise<T>): Promise<T> {
    const delayMs = this.limiter.delayOf(address);
    if (delayMs > 0) throw tooManyRequests('too many failed attempts to sign in', Math.ceil(delayMs / 1000));
    // Counted before the response is known, so that many attempts at the same time are limited, too.
    this.limiter.add(address);
    try {
      const result = await work();
      this.limiter.forgive(address);
      return result;
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 401) this.limiter.forgive(address);
      throw error;
    }
  }
}
