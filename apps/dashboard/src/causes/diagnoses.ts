import { Injectable } from '@nestjs/common';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { type Inspection, type InspectionRequest } from '#diagnosis';
import { type Inspector } from '#diagnosis/gather';
import { inspect, type OpenStream } from '#inspection';
import { RecentValues, Semaphore, serviceUnavailable, tooManyRequests } from '#machinery';
import { ApiServers } from '../cluster/api-servers';
import { OwnNamespaces } from '../namespaces/own-namespaces';
import { type Session } from '../sessions/session';
import { DiagnosisThreads } from './diagnosis-threads';
import { type FoundCauses } from './find-causes';

export interface Diagnosis extends FoundCauses {
  /** For how long it is used again. */
  readonly refreshAfterMs: number;
}

interface Entry {
  readonly sessionId: string;
  readonly diagnosis: Promise<Diagnosis>;
  /** Monotonic time. Infinite while the diagnosis runs. */
  expiresAt: number;
}

export const MIN_REUSE_MS = 5_000;
const MAX_REUSE_MS = 60_000;
/** A diagnosis is used for this multiple of the time that it took, so a large cluster is read less often. */
const REUSE_FACTOR = 10;
const TIMEOUT_MS = 60_000;
/** Each one holds a snapshot of the cluster in memory. */
const MAX_RUNNING = 2;
const MAX_OF_SESSION = 20;
const MAX_OF_ALL = 500;
/** An open page asks every few seconds, which pods should not feel. */
const INSPECTION_REUSE_MS = 60_000;
const MAX_INSPECTIONS = 2000;

/** Reads the cluster with the credentials of a session, and finds the causes. Sessions share no results, since their rights differ. */
@Injectable()
export class Diagnoses {
  private readonly entries = new Map<string, Entry>();
  private readonly inspections = new RecentValues<string, { result: Promise<Inspection>; expiresAt: number }>(
    MAX_INSPECTIONS,
  );
  private readonly running = new Semaphore(MAX_RUNNING);

  constructor(
    private readonly apiServers: ApiServers,
    private readonly ownNamespaces: OwnNamespaces,
    private readonly threads: DiagnosisThreads,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  /**
   * @param namespace undefined: the whole cluster
   * @throws ApiError if the cluster cannot be read, or too many diagnoses are asked for
   */
  async of(session: Session, namespace: string | undefined): Promise<Diagnosis> {
    const { clock } = this.dependencies;
    for (const [key, { expiresAt }] of this.entries) if (expiresAt <= clock.monotonic()) this.entries.delete(key);
    const key = `${session.id}/${namespace ?? ''}`;
    const known = this.entries.get(key);
    if (known !== undefined) return known.diagnosis;

    this.checkLimits(session);
    const diagnosis = this.running.run(() => this.run(session, namespace));
    const entry: Entry = { sessionId: session.id, diagnosis, expiresAt: Infinity };
    this.entries.set(key, entry);
    try {
      const result = await diagnosis;
      entry.expiresAt = clock.monotonic() + result.refreshAfterMs;
      return result;
    } catch (error) {
      this.entries.delete(key);
      throw error;
    }
  }

  private checkLimits({ id }: Session): void {
    const own = [...this.entries.values()].filter(({ sessionId }) => sessionId === id);
    if (own.length < MAX_OF_SESSION && this.entries.size < MAX_OF_ALL) return;
    throw tooManyRequests('too many namespaces are being diagnosed: try again in a few seconds', MIN_REUSE_MS / 1000);
  }

  private inspectAs({ id, credentials }: Session, request: InspectionRequest, timeoutMs: number): Promise<Inspection> {
    const [key, now] = [JSON.stringify([id, request]), this.dependencies.clock.monotonic()];
    const known = this.inspections.get(key);
    if (known !== undefined && known.expiresAt > now) return known.result;
    const open: OpenStream = (...stream) => this.apiServers.openWebSocket(credentials, ...stream);
    const result = inspect(open, request, timeoutMs);
    this.inspections.set(key, { result, expiresAt: now + INSPECTION_REUSE_MS });
    return result;
  }

  private async run(session: Session, namespace: string | undefined): Promise<Diagnosis> {
    const { clock } = this.dependencies;
    const start = clock.monotonic();
    const scope =
      namespace === undefined
        ? { fallbackNamespaces: await this.ownNamespaces.of(session) }
        : { namespaces: [namespace] };
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const read = (path: string) => this.apiServers.fetchText(session.credentials, { method: 'GET', path, signal });
    const inspector: Inspector = (request, timeoutMs) => this.inspectAs(session, request, timeoutMs);
    const found = await this.threads
      .run({ ...scope, now: clock.now() }, { read, inspect: inspector }, signal)
      .catch((error: unknown) => {
        throw signal.aborted ? serviceUnavailable(`the diagnosis timed out after ${TIMEOUT_MS / 1000} s`) : error;
      });
    const reuseMs = Math.ceil((clock.monotonic() - start) * REUSE_FACTOR);
    return { ...found, refreshAfterMs: Math.min(MAX_REUSE_MS, Math.max(MIN_REUSE_MS, reuseMs)) };
  }
}
