import { type IncomingMessage } from 'node:http';
import { type Duplex } from 'node:stream';
import { Injectable } from '@nestjs/common';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { badRequest, forbidden, notFound, type Timer, tooManyRequests } from '#machinery';
import { ApiServers } from '../cluster/api-servers';
import { type DashboardConfig } from '../config';
import { type Session } from '../sessions/session';
import { SessionFinder } from '../sessions/session-finder';
import { SessionStreams } from '../sessions/session-streams';
import { ForwardingServer } from './forwarding-server';
import { connectToPod, type PodPort } from './pod-connection';

export interface PortForward extends PodPort {
  /** The port of the dashboard's host that leads to the pod. It identifies the forward. */
  readonly localPort: number;
}

interface OpenForward {
  readonly sessionId: string;
  readonly target: PodPort;
  readonly server: ForwardingServer;
  /** Undefined until the server listens. */
  localPort?: number;
  idleTimer?: Timer;
  releaseStream?: () => void;
}

const MAX_OF_SESSION = 10;
const MAX_OF_ALL = 100;
const IDLE_MS = 30 * 60_000;

/** Keeps the forwarded ports. One ends with its session, with the dashboard, and after half an hour without a request. */
@Injectable()
export class PortForwardsService {
  private readonly forwards = new Set<OpenForward>();

  constructor(
    private readonly apiServers: ApiServers,
    private readonly finder: SessionFinder,
    private readonly streams: SessionStreams,
    @InjectConfig() private readonly config: Pick<DashboardConfig, 'host' | 'keyPair' | 'publicUrl' | 'publishPort'>,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  list(session: Session): PortForward[] {
    return this.forwardsOf(session).flatMap(({ target, localPort }) =>
      localPort === undefined ? [] : { ...target, localPort },
    );
  }

  /** @throws ApiError if the API server refuses a connection to the pod, or too many ports are forwarded */
  async start(session: Session, target: PodPort): Promise<PortForward> {
    if (this.config.publicUrl !== undefined) {
      throw badRequest('the dashboard is behind a proxy (PUBLIC_URL), which serves one port: use kubectl port-forward');
    }
    // The user learns now, and not in another tab, that the permission is missing.
    (await connectToPod(this.apiServers, session.credentials, target)).destroy();
    this.checkLimits(session);
    const server = new ForwardingServer(this.config.keyPair, (request) => this.connect(forward, request));
    const forward: OpenForward = { sessionId: session.id, target, server };
    this.forwards.add(forward);
    try {
      forward.localPort = await server.listen(this.config.host, this.config.publishPort);
      forward.releaseStream = this.streams.add(session.id, () => this.close(forward));
    } catch (error) {
      this.close(forward);
      throw error;
    }
    this.restartIdleTimer(forward);
    return { ...target, localPort: forward.localPort };
  }

  /** @throws NotFound, also for the port of another session */
  stop(session: Session, localPort: number): void {
    const forward = this.forwardsOf(session).find((each) => each.localPort === localPort);
    if (forward === undefined) throw notFound({ group: '', resource: 'port-forwards' }, String(localPort));
    this.close(forward);
  }

  private forwardsOf({ id }: Session): OpenForward[] {
    return [...this.forwards].filter(({ sessionId }) => sessionId === id);
  }

  private checkLimits(session: Session): void {
    if (this.forwardsOf(session).length >= MAX_OF_SESSION) {
      throw tooManyRequests(`you already forward ${MAX_OF_SESSION} ports: stop one of them`, 1);
    }
    if (this.forwards.size >= MAX_OF_ALL) {
      throw tooManyRequests(`the dashboard already forwards ${MAX_OF_ALL} ports: use kubectl port-forward`, 1);
    }
  }

  /** The API server authorizes each connection, so a permission that is withdrawn takes effect at once. */
  private async connect(forward: OpenForward, request: IncomingMessage): Promise<Duplex> {
    const session = await this.finder.find(request);
    if (session?.id !== forward.sessionId) {
      throw forbidden({ group: '', resource: '' }, '', "open this port with the link on the dashboard's page");
    }
    this.restartIdleTimer(forward);
    return connectToPod(this.apiServers, session.credentials, forward.target);
  }

  private restartIdleTimer(forward: OpenForward): void {
    forward.idleTimer?.cancel();
    if (!this.forwards.has(forward)) return;
    forward.idleTimer = this.dependencies.clock.setTimer(IDLE_MS, () => {
      if (forward.server.isInUse) this.restartIdleTimer(forward);
      else this.close(forward);
    });
  }

  private close(forward: OpenForward): void {
    this.forwards.delete(forward);
    forward.idleTimer?.cancel();
    forward.releaseStream?.();
    forward.server.close();
  }
}
