import { setMaxListeners } from 'node:events';
import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { createProblem, machineRef, type Problem, quote } from '#diagnosis';
import { delay, systemClock, UserError } from '#machinery';
import { type Logger } from '#telemetry';
import { LOGGER } from './local-server';
import { RepeatedTask, type TaskDefinition } from './repeated-task';

/** Why a supervisor ends. After `restart` it starts again from the installed files. After `exit` something else may start it again. */
export type EndReason = 'stop' | 'restart' | 'exit';

/** Tells background work when the supervisor stops, and waits for that work before the processes stop. */
@Injectable()
export class Lifetime implements OnModuleDestroy {
  private readonly stopping = new AbortController();
  private readonly loops: Promise<void>[] = [];
  private readonly tasks = new Set<RepeatedTask>();
  /** Aborts when the application closes. */
  readonly signal = this.stopping.signal;
  end: (reason: EndReason) => void = () => undefined;
  /** Resolves at the first call of `end`. The owner of the application then closes it. */
  readonly ended = new Promise<EndReason>((resolve) => (this.end = resolve));
  /** Whether it ends with `stop`. Otherwise a single server goes on serving visitors until the next supervisor runs. */
  isFinal = false;

  constructor(@Inject(LOGGER) private readonly logger: Logger) {
    // Each loop and each of its requests listens.
    setMaxListeners(0, this.signal);
    void this.ended.then((reason) => (this.isFinal = reason === 'stop'));
  }

  /** Starts periodic work, which ends when the supervisor stops. */
  repeat(definition: TaskDefinition): RepeatedTask {
    const task = new RepeatedTask(definition, this.signal, systemClock, this.logger);
    this.tasks.add(task);
    void task.ended.then(() => this.tasks.delete(task));
    return task;
  }

  /** The tasks that keep failing on this machine, except those that their owners report. */
  listTaskProblems(machine: string): Problem[] {
    return [...this.tasks].flatMap(({ definition, failure }) => {
      if (definition.isReportedByOwner || !failure?.isLasting) return [];
      const evidence = quote('error', failure.message);
      return createProblem('task-failing', machineRef(machine), { machine, task: definition.name }, { evidence });
    });
  }

  /**
   * Waits at the stop for work that events drive.
   * @param loop must resolve soon after `signal` aborts. If it rejects before that, the process exits.
   */
  track(loop: Promise<void>): void {
    this.loops.push(loop);
  }

  /** Returns early if the signal aborts. */
  pause(ms: number, signal = this.signal): Promise<void> {
    return delay(systemClock, ms, signal).catch(() => undefined);
  }

  async onModuleDestroy(): Promise<void> {
    this.stopping.abort(new UserError('the server is stopping'));
    for (const result of await Promise.allSettled([...this.loops, ...[...this.tasks].map(({ ended }) => ended)]))
      if (result.status === 'rejected')
        this.logger.error({ err: result.reason }, 'background work did not stop cleanly');
  }
}
