import { randomBytes } from 'node:crypto';
import { type Duplex } from 'node:stream';
import { subjectMatcher, verifyNatsSignature } from '#bus';
import { type Clock, scaleTimeout, type Timer } from '#machinery';
import { type SubscriberClaims, type SubscriberTokens } from '#pki';
import { type Logger } from '#telemetry';
import { type PublicSubjects } from '../../api/subscribers/public-subjects';
import { type MessageSource } from './message-source';
import { formatError, formatInfo, type NatsCommand, NatsProtocolError, readCommands } from './nats-protocol';
import { Subscriptions } from './subscriptions';

/** How often expiry, permissions and silence are checked. */
const checkMs = 2_000;
const handshakeMs = scaleTimeout(10_000);
const heartbeatMs = 30_000;
/** A client that has neither answered a ping nor read anything for so long is gone. */
const staleMs = 120_000;
/** More than a client needs to restore the most subscriptions that it may have. Each subject of a wildcard counts as a command. */
const maximumCommandsPerCheck = 2_048;
/** Time for the client to read the error that ends its connection. */
const lingerMs = 1_000;

export interface SubscriberConnectionOptions {
  readonly subjects: PublicSubjects;
  readonly tokens: SubscriberTokens;
  readonly source: MessageSource;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Counts the connection of a user until `stream` closes. @throws NatsProtocolError if there are too many */
  readonly admit: (user: string, stream: Duplex) => void;
}

/** One NATS client. It authenticates with a token of `SubscriberRoutes`, and can only subscribe. */
export class SubscriberConnection {
  private readonly nonce = randomBytes(16).toString('base64url');
  private readonly subscriptions: Subscriptions;
  /** Undefined until the client has authenticated. */
  private claims: SubscriberClaims | undefined;
  /** The subjects that the token and RBAC allowed at the last check. */
  private allowed: readonly string[] = [];
  private isVerbose = false;
  private isClosed = false;
  private timer: Timer | undefined;
  private commandsSinceCheck = 0;
  private heardAt: number;
  private heartbeatAt: number;
  private drained: Promise<void> | undefined;

  constructor(
    private readonly stream: Duplex,
    private readonly options: SubscriberConnectionOptions,
  ) {
    const { subjects, source, clock } = options;
    this.heardAt = clock.monotonic();
    this.heartbeatAt = this.heardAt;
    this.subscriptions = new Subscriptions({
      subjects,
      source,
      listAllowed: (pattern) => this.listAllowed(pattern),
      write: (parts) => this.write(parts),
      onError: (error) => this.close(error),
    });
  }

  /** Serves the client until the connection ends. Never rejects. */
  async serve(isWebSocket: boolean): Promise<void> {
    // The read loop below gets the same error, and closes the connection.
    this.stream.on('error', () => this.stream.destroy());
    this.scheduleCheck();
    try {
      await this.write([formatInfo(this.nonce, isWebSocket)]);
      for await (const command of readCommands(this.stream.iterator({ destroyOnReturn: false }))) {
        if (this.isClosed) return;
        this.heardAt = this.options.clock.monotonic();
        this.commandsSinceCheck++;
        if (this.commandsSinceCheck > maximumCommandsPerCheck) throw new NatsProtocolError('too many commands');
        await this.write([await this.answer(command)]);
      }
      this.close();
    } catch (error) {
      this.close(this.stream.destroyed ? undefined : error);
    }
  }

  private async answer(command: NatsCommand): Promise<string> {
    if (command.name === 'CONNECT' && this.claims === undefined) {
      this.claims = await this.authenticate(command.jwt, command.signature);
      this.isVerbose = command.isVerbose;
      this.updateAllowed(this.claims);
      this.checkNamedSubjects();
      this.options.admit(this.claims.user, this.stream);
    }
    if (this.claims === undefined) throw new NatsProtocolError('Authorization Violation');
    const acknowledgement = this.isVerbose ? '+OK\r\n' : '';
    switch (command.name) {
      case 'CONNECT':
        return acknowledgement;
      case 'PING':
        return 'PONG\r\n';
      case 'PONG':
        return '';
      case 'PUB':
        return formatError(`Permissions Violation for Publish to "${command.subject}"`);
      case 'SUB':
        return this.subscribe(command.id, command.pattern, command.queue) ?? acknowledgement;
      case 'UNSUB':
        this.subscriptions.remove(command.id, command.after);
        return acknowledgement;
    }
  }

  private async authenticate(jwt: string, signature: string): Promise<SubscriberClaims> {
    const claims = await this.options.tokens.verify(jwt, this.options.clock.now());
    if (claims === 'expired') throw new NatsProtocolError('User Authentication Expired');
    if (claims === 'invalid' || !verifyNatsSignature(claims.publicKey, this.nonce, signature))
      throw new NatsProtocolError('Authorization Violation');
    return claims;
  }

  /**
   * A client forgets a subscription that was refused, and would not resume it when the role is back. It does repeat a refused connection.
   * So a client whose token names its subjects is refused as a whole.
   */
  private checkNamedSubjects(): void {
    const isRefused = (pattern: string): boolean =>
      this.options.subjects.matching(pattern).length > 0 && this.listAllowed(pattern).length === 0;
    if (this.claims?.subjects?.some(isRefused)) throw new NatsProtocolError('Authorization Violation');
  }

  /** @returns the refusal, if any */
  private subscribe(id: string, pattern: string, queue: string | undefined): string | undefined {
    const refusal = `Permissions Violation for Subscription to "${pattern}"`;
    // The members of a queue group could be connected to different gateways, which do not know of each other's subscribers.
    if (queue !== undefined) return formatError(`${refusal} using queue "${queue}": the bus has no queue groups`);
    // Accept a subject that the token names even while its CRD is not installed.
    const isNamed = this.claims?.subjects?.includes(pattern) === true;
    const { length } = this.listAllowed(pattern);
    if (!isNamed && length === 0) return formatError(refusal);
    this.commandsSinceCheck += length;
    this.subscriptions.add(id, pattern);
    return undefined;
  }

  private listAllowed(pattern: string): string[] {
    const matches = subjectMatcher(pattern);
    // A CRD may have been deleted since the last check.
    return this.allowed.filter((subject) => matches(subject) && this.options.subjects.find(subject) !== undefined);
  }

  private updateAllowed({ user: name, groups, subjects: patterns = ['>'] }: SubscriberClaims): void {
    const { subjects } = this.options;
    const named = new Set(patterns.flatMap((pattern) => subjects.matching(pattern)));
    this.allowed = [...named].filter((subject) => subjects.isAllowed({ name, groups }, subject));
  }

  private scheduleCheck(): void {
    this.timer = this.options.clock.setTimer(checkMs, () => {
      try {
        this.check();
        this.scheduleCheck();
      } catch (error) {
        this.close(error);
      }
    });
  }

  private check(): void {
    const { clock } = this.options;
    const now = clock.monotonic();
    this.commandsSinceCheck = 0;
    if (this.claims === undefined) {
      if (now - this.heardAt >= handshakeMs) throw new NatsProtocolError('Authentication Timeout');
      return;
    }
    if (clock.now() >= this.claims.expiresAt) throw new NatsProtocolError('User Authentication Expired');
    if (now - this.heardAt >= staleMs) throw new NatsProtocolError('Stale Connection');
    this.updateAllowed(this.claims);
    this.subscriptions.update();
    if (now - this.heartbeatAt < heartbeatMs) return;
    this.heartbeatAt = now;
    void this.write(['PING\r\n']);
    this.subscriptions.sendHeartbeats();
  }

  /** Resolves when the connection can take more, or has ended. */
  private async write(parts: readonly (string | Buffer)[]): Promise<void> {
    const { stream } = this;
    if (this.isClosed || stream.destroyed) return;
    stream.cork();
    for (const part of parts) if (part.length > 0) stream.write(part);
    stream.uncork();
    if (!stream.writableNeedDrain) return;
    this.drained ??= new Promise((resolve) => {
      const done = (): void => {
        stream.off('drain', done).off('close', done);
        this.drained = undefined;
        resolve();
      };
      stream.on('drain', done).on('close', done);
    });
    await this.drained;
  }

  /** @param error undefined if the client has gone */
  private close(error?: unknown): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.timer?.cancel();
    this.subscriptions.close();
    if (error === undefined || this.stream.destroyed) return void this.stream.destroy();
    const { clock, logger } = this.options;
    const user = this.claims?.user;
    const isProtocolError = error instanceof NatsProtocolError;
    // Anybody can cause an error before authenticating, and must not fill the log with it.
    if (isProtocolError)
      logger[user === undefined ? 'debug' : 'info']({ user, reason: error.message }, 'closing a subscriber');
    else logger.error({ err: error, user }, 'cannot serve a subscriber');
    this.stream.end(formatError(isProtocolError ? error.message : 'Internal Error'));
    const linger = clock.setTimer(lingerMs, () => this.stream.destroy());
    this.stream.once('close', () => linger.cancel());
  }
}
