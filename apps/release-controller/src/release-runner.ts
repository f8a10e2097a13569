import { Injectable } from '@nestjs/common';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { isFinished, type Release, type ReleasePhase, releases, type ReleaseStatus } from '#compose/releases';
import {
  type ControllerDependencies,
  InjectClient,
  InjectClock,
  InjectConfig,
  InjectDependencies,
  InjectLogger,
} from '#controller';
import { type Clock, formatTime, ignoring, objectKey, type Stored } from '#machinery';
import { type Logger } from '#telemetry';
import { AbortableClient } from './abortable-client';
import { type ReleaseControllerConfig } from './config';
import { watchByInformers } from './informer-watch';

const RETRY_MS = 1000;

interface Task {
  readonly namespace: string;
  /** The value of `spec.cancel` when the task started. A change restarts the task. */
  readonly cancel: string | undefined;
  readonly abort: AbortController;
  /** Never rejects. */
  readonly ended: Promise<void>;
}

/** Carries out releases in the background, because one can take many minutes. Their progress is in their status, so any task can be ended. */
@Injectable()
export class ReleaseRunner {
  /** By the UID of the release. */
  private readonly tasks = new Map<string, Task>();

  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectConfig() private readonly config: ReleaseControllerConfig,
    @InjectClock() private readonly clock: Clock,
    @InjectLogger() private readonly logger: Logger,
    @InjectDependencies() private readonly dependencies: Pick<ControllerDependencies, 'informers'>,
  ) {}

  listRunning(namespace: string): Set<string> {
    return new Set([...this.tasks].filter(([, task]) => task.namespace === namespace).map(([uid]) => uid));
  }

  /**
   * Starts a task for the release, unless it has one. A cancellation replaces the task.
   * @param requeue called when the task has ended
   */
  async run(release: Stored<Release>, term: AbortSignal, requeue: (delayMs: number) => void): Promise<void> {
    const { uid, namespace = '', name } = release.metadata;
    const { cancel } = release.spec;
    const present = this.tasks.get(uid);
    if (present !== undefined && present.cancel === cancel) return;
    await this.stop(uid);
    const abort = new AbortController();
    const signal = AbortSignal.any([abort.signal, term]);
    const ended = this.carryOut(release, signal)
      .catch((err: unknown) => {
        if (!signal.aborted) this.logger.warn({ err, namespace, name }, 'the release is held up, and will go on');
      })
      .finally(() => {
        this.tasks.delete(uid);
        requeue(RETRY_MS);
      });
    this.tasks.set(uid, { namespace, cancel, abort, ended });
  }

  /** Ends a release at whatever step it is. If it has started, it keeps its number, and so stays listed. */
  async end(cached: Stored<Release>, phase: ReleasePhase, message: string): Promise<void> {
    await this.stop(cached.metadata.uid);
    const release = await this.readUnfinished(cached);
    if (release === undefined) return;
    await this.writeStatus(release, { phase, message, finishedAt: formatTime(this.clock.now()) });
    await this.deleteContent(release);
  }

  /** Resolves when all requests of the release's task have ended. */
  async stop(uid: string): Promise<void> {
    const task = this.tasks.get(uid);
    task?.abort.abort();
    await task?.ended;
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.tasks.keys()].map((uid) => this.stop(uid)));
  }

  private async carryOut(cached: Stored<Release>, signal: AbortSignal): Promise<void> {
    const release = await this.readUnfinished(cached);
    if (release === undefined) return;
    // Loaded on first use, so that a cluster without releases does not keep the engine in memory.
    const { continueRelease } = await import('#compose/engine');
    const watch = watchByInformers(this.dependencies.informers);
    const author = new AbortableClient(this.clientForAuthorOf(release), watch, signal);
    try {
      await continueRelease(release, {
        client: author.client,
        clock: this.clock,
        signal,
        writeStatus: (change) => {
          signal.throwIfAborted();
          return this.writeStatus(release, change);
        },
      });
    } finally {
      await author.close();
    }
    await this.deleteContent(release);
  }

  /** Reads the Release from the API, because the cache may lack its latest status. Undefined if it has finished or is gone. */
  private async readUnfinished(cached: Stored<Release>): Promise<Stored<Release> | undefined> {
    const release = await ignoring(this.client.get(releases, objectKey(cached)), 'NotFound');
    const isSame = release?.metadata?.uid === cached.metadata.uid;
    return isSame && !isFinished(release) ? (release as Stored<Release>) : undefined;
  }

  /** Null removes a field. */
  private async writeStatus(
    release: Stored<Release>,
    status: { [Key in keyof ReleaseStatus]?: ReleaseStatus[Key] | null },
  ): Promise<void> {
    const patch = { metadata: { uid: release.metadata.uid }, status };
    await this.client.patch(releases, objectKey(release), 'merge', patch, { subresource: 'status' });
  }

  /** Frees the quota. If this fails, the Secret goes with its owner, the Release. */
  private async deleteContent(release: Stored<Release>): Promise<void> {
    const client = this.clientForAuthorOf(release);
    const key = objectKey(release);
    const secret = await ignoring(client.get(resources.secrets, key), 'NotFound', 'Forbidden');
    if (secret?.metadata?.ownerReferences?.[0]?.uid !== release.metadata.uid) return;
    await ignoring(client.delete(resources.secrets, key), 'NotFound', 'Forbidden');
  }

  private clientForAuthorOf({ metadata: { namespace = '', name, uid } }: Stored<Release>): ObjectClient {
    return this.config.clientForAuthorOf({ namespace, name, uid });
  }
}
