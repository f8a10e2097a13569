import { Injectable } from '@nestjs/common';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { readClusterProblems, type ReadProblems } from '#diagnosis/gather';
import { ApiError, errorMessage, type JsonValue, RecentValues, serviceUnavailable } from '#machinery';
import { ApiServers } from '../cluster/api-servers';
import { OwnNamespaces } from '../namespaces/own-namespaces';
import { type Session } from '../sessions/session';
import { MIN_REUSE_MS } from './diagnoses';

interface Entry {
  readonly result: Promise<ReadProblems>;
  /** Monotonic time. Infinite while the request runs. */
  expiresAt: number;
}

/** The gateway needs up to 15 s while a machine is off. */
const TIMEOUT_MS = 30_000;
const MAX_ENTRIES = 500;

/**
 * Reads the problems that the cluster reports about itself, with the credentials of a session. This is separate from `Diagnoses`, because
 * waiting for a machine that is off must neither occupy a diagnosis thread nor count as the cost of a diagnosis.
 */
@Injectable()
export class ClusterProblemReader {
  private readonly entries = new RecentValues<string, Entry>(MAX_ENTRIES);

  constructor(
    private readonly apiServers: ApiServers,
    private readonly ownNamespaces: OwnNamespaces,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  /**
   * A failed request is reported in `unread`.
   * @param namespace where the user works; undefined: all of the user's namespaces
   */
  read(session: Session, namespace: string | undefined): Promise<ReadProblems> {
    const { clock } = this.dependencies;
    const key = `${session.id}/${namespace ?? ''}`;
    const known = this.entries.get(key);
    if (known !== undefined && known.expiresAt > clock.monotonic()) return known.result;
    const result = this.request(session, namespace).finally(() => {
      entry.expiresAt = clock.monotonic() + MIN_REUSE_MS;
    });
    const entry: Entry = { result, expiresAt: Infinity };
    this.entries.set(key, entry);
    return result;
  }

  private async request(session: Session, namespace: string | undefined): Promise<ReadProblems> {
    // Finding the namespaces fails while the store is down. Administrators need none, and others get the gateway's refusal in `unread`.
    const namespaces = namespace === undefined ? await this.ownNamespaces.of(session).catch(() => []) : [namespace];
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const raw = async ({ path }: { readonly path: string }): Promise<JsonValue> => {
      try {
        return (await this.apiServers.fetch(session.credentials, { method: 'GET', path, signal })) as JsonValue;
      } catch (error) {
        throw error instanceof ApiError ? error : serviceUnavailable(`API server: ${errorMessage(error)}`);
      }
    };
    return readClusterProblems({ raw }, namespaces);
  }
}
