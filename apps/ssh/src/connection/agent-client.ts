import { randomUUID } from 'node:crypto';
import { UserError } from '#machinery';
import {
  type Addresses,
  type ClusterDescription,
  decodeMessage,
  encodeMessage,
  type FollowerMessage,
  type Job,
  type JobRequest,
  type MachineMessage,
  type Query,
} from '../protocol';
import { ConnectionError } from './login-errors';
import { type RootShell } from './root-shell';
import { type SshMachine } from './ssh-machine';

/** Gets the output of a job. The machine sends only a few megabytes more until a call has resolved. */
export type OutputWriter = (stream: 'stdout' | 'stderr' | 'file', data: Buffer) => void | Promise<void>;

/** Talks to `nestor remote` on a machine. */
export class AgentClient {
  /** @param program a shell command that runs Nestor on the machine, with the arguments that are appended */
  constructor(
    readonly machine: SshMachine,
    private readonly program: string,
  ) {}

  describeCluster(): Promise<ClusterDescription> {
    return this.ask({ type: 'cluster' });
  }

  listAddresses(toward: string): Promise<Addresses> {
    return this.ask({ type: 'addresses', toward });
  }

  /**
   * Starts a job, or follows it if it runs already. Puts its questions to the user, and passes Ctrl-C on to it.
   * @returns its exit code
   */
  async runJob(job: Job, write: OutputWriter): Promise<number> {
    const { dialog, name } = this.machine;
    const follower = randomUUID();
    let position: number | undefined;
    let exitCode: number | undefined;
    let isInterrupted = false;
    let isInterruptionSent = false;
    let send: ((message: FollowerMessage) => void) | undefined;
    // Ctrl-C also ends ssh, so the message usually leaves on the next connection. A second Ctrl-C ends this process.
    const interrupt = (): void => {
      dialog.note(`Interrupting the command on ${name}. Press Ctrl-C again to stop waiting for it.`);
      isInterrupted = true;
      this.machine.expectBreak();
      send?.({ type: 'interrupt' });
      process.once('SIGINT', giveUp);
    };
    const giveUp = (): void => {
      if (!isInterruptionSent)
        dialog.note(
          `The interruption may not have reached ${name}, so the command may go on there. To follow it or to interrupt it, run it again.`,
        );
      process.kill(process.pid, 'SIGINT');
    };
    const follow = async (shell: RootShell, noteProgress: () => void): Promise<void> => {
      // A failed write means that the connection has ended, which the next read reports.
      const post = (message: FollowerMessage): void => void shell.write(encodeMessage(message)).catch(() => undefined);
      send = undefined;
      for await (const message of this.exchange(shell, { type: 'job', job, follower, position })) {
        if (message.type === 'accepted') {
          if (position === undefined && message.earlier) dialog.note(describeEarlierRun(name, message.earlier));
          position ??= 0;
          send = post;
          if (isInterrupted) post({ type: 'interrupt' });
          isInterruptionSent = isInterrupted;
          noteProgress();
        } else if (message.type === 'question') {
          const isConfirmed = !isInterrupted && (await dialog.confirm(message.text));
          post({ type: 'answer', question: message.question, isConfirmed });
        } else if (message.type === 'exit' || 'base64' in message) {
          if (message.type === 'exit') exitCode = message.code;
          else await write(message.type, Buffer.from(message.base64, 'base64'));
          position = (position ?? 0) + 1;
          post({ type: 'received', position });
        }
      }
    };
    process.once('SIGINT', interrupt);
    try {
      await this.machine.withShell(async (shell, noteProgress) => {
        if (exitCode === undefined) await follow(shell, noteProgress);
      });
    } catch (error) {
      if (exitCode !== undefined) return exitCode;
      if (!(error instanceof ConnectionError) || job.isTransient) throw error;
      const advice = `The command goes on on ${name}. Run it again to follow it, or to see its result`;
      throw new UserError(`${error.message}\n${advice}`, { cause: error });
    } finally {
      process.off('SIGINT', interrupt).off('SIGINT', giveUp);
    }
    if (exitCode !== undefined) return exitCode;
    throw new UserError(`the command on ${name} was killed; run it again to finish it`);
  }

  private ask<T>(query: Query): Promise<T> {
    return this.machine.withShell(async (shell) => {
      let result: unknown;
      for await (const message of this.exchange(shell, query)) if (message.type === 'result') result = message.value;
      return result as T;
    });
  }

  /** Starts the agent, sends the request when the agent reads its input, and yields the responses. */
  private async *exchange(shell: RootShell, request: JobRequest | Query): AsyncGenerator<MachineMessage> {
    const { name } = this.machine;
    shell.start(`${this.program} remote agent`);
    for await (const line of shell.output()) {
      // Commander's message in the versions before 0.4.0.
      if (line.includes("unknown command 'remote'"))
        throw new UserError(`Nestor on ${name} is too old for --ssh; run nestor upgrade --ssh ${name} first`);
      const message = decodeMessage<MachineMessage>(line);
      if (message?.type === 'error') throw new UserError(`on ${name}: ${message.message}`);
      if (message?.type === 'ready') await shell.write(encodeMessage(request));
      else if (message !== undefined) yield message;
    }
  }
}

function describeEarlierRun(
  machine: string,
  { startedAt, hasEnded }: { startedAt: string; hasEnded: boolean },
): string {
  return hasEnded
    ? `Note: this command was started on ${machine} at ${startedAt}, and has ended meanwhile. This is its output; it does not run a second time.`
    : `Note: this command has been running on ${machine} since ${startedAt}. Following it; Ctrl-C interrupts it, also if somebody else has started it.`;
}
