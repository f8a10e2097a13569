import { type WebSocket } from 'ws';
import { type Status } from '#machinery';
import { channel } from '#streaming';
import { type Source, Throttle } from './throttle';

/** The client of a remote command, independent of its protocol. */
export interface CommandClient extends Source {
  /** Sends output or the command's status to the client. Calls `done` when it has been sent. */
  deliver(number: number, data: Buffer, done: () => void): void;
  /** Called after the last output. */
  end(): void;
}

/**
 * Connects a client with another protocol to an agent, which only speaks `v5.channel.k8s.io`. The agent's socket must
 * be paused.
 */
export class CommandBridge {
  private readonly output: Throttle;
  private readonly input: Throttle;

  constructor(
    private readonly agent: WebSocket,
    client: CommandClient,
    protocol: string,
  ) {
    this.output = new Throttle(agent);
    this.input = new Throttle(client);
    agent.on('message', (message: Buffer) => {
      const number = message[0] ?? 0;
      const data = message.subarray(1);
      const outcome = number === channel.error && !protocol.startsWith('v4.') ? textOfStatus(data) : data;
      if (outcome !== undefined) client.deliver(number, outcome, this.output.passing(outcome.length));
    });
    if (agent.readyState === agent.CLOSED) client.end();
    else agent.once('close', () => client.end());
    agent.resume();
  }

  /** Forwards input of the client to the command. */
  send(number: number, data: Buffer): void {
    if (this.agent.readyState !== this.agent.OPEN) return;
    this.agent.send(Buffer.concat([Buffer.of(number), data]), this.input.passing(data.length));
  }

  /** Call this when the client disconnects. */
  close(): void {
    this.agent.terminate();
  }
}

/** Converts the command's Status to text for protocols before v4. These send nothing on success. */
function textOfStatus(data: Buffer): Buffer | undefined {
  try {
    const { status, message = '' } = JSON.parse(data.toString('utf8')) as Partial<Status>;
    return status === 'Success' ? undefined : Buffer.from(message);
  } catch {
    // Not a Status: plain text, or the empty first message.
    return data;
  }
}
