import { delay, scaleTimeout, systemClock } from '#machinery';
import { type Dialog } from '#terminal';
import { askSudoPassword } from './ask-password';
import { type Destination, resolveDestination } from './destination';
import { ConnectionError } from './login-errors';
import { RootShell } from './root-shell';

/** How long the machine may be unreachable. */
const RECONNECT_MS = scaleTimeout(120_000);
const FIRST_PAUSE_MS = 500;
/** Firewalls such as ufw block an address that logs in six times within 30 s. */
const MAX_PAUSE_MS = 8_000;
/** For one step that makes no progress between the breaks. */
const MAX_BREAKS = 8;

/** A machine on which this laptop is root. It connects again when the connection breaks. */
export class SshMachine {
  private shell: RootShell | undefined;
  private isBreakExpected = false;
  private sudoPassword: string | undefined;

  private constructor(
    readonly dialog: Dialog,
    readonly destination: Destination,
  ) {}

  /** @throws UserError that says why the login has failed */
  static async connect(dialog: Dialog, text: string): Promise<SshMachine> {
    const machine = new SshMachine(dialog, await resolveDestination(text));
    machine.shell = await machine.logIn(dialog.note);
    return machine;
  }

  /** The value of `--ssh`. */
  get name(): string {
    return this.destination.text;
  }

  /** Runs a script that can be repeated, and resolves with its output. */
  run(script: string): Promise<string> {
    return this.withShell((shell) => shell.run(script));
  }

  /**
   * Calls `step` again after each break of the connection. A step that continues where it was calls `noteProgress`, and may then break any
   * number of times.
   * @throws ConnectionError if the machine stays unreachable
   */
  async withShell<T>(step: (shell: RootShell, noteProgress: () => void) => Promise<T>): Promise<T> {
    for (let breaks = 1; ; breaks++) {
      const shell = (this.shell ??= await this.reconnect());
      try {
        return await step(shell, () => void (breaks = 1));
      } catch (error) {
        // After any error, the shell may be in the middle of a command.
        await this.close();
        if (!(error instanceof ConnectionError) || breaks >= MAX_BREAKS) throw error;
        if (!this.isBreakExpected) this.dialog.note(`Note: ${error.message}; connecting again.`);
        this.isBreakExpected = false;
      }
    }
  }

  /** The next break of the connection needs no note. */
  expectBreak(): void {
    this.isBreakExpected = true;
  }

  async close(): Promise<void> {
    await this.shell?.close();
    this.shell = undefined;
  }

  private async reconnect(): Promise<RootShell> {
    const deadline = systemClock.monotonic() + RECONNECT_MS;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
      try {
        return await this.logIn(() => undefined);
      } catch (error) {
        if (!(error instanceof ConnectionError) || systemClock.monotonic() > deadline) throw error;
      }
      await delay(systemClock, pauseMs);
    }
  }

  private logIn(onNotice: (line: string) => void): Promise<RootShell> {
    const askPassword = async (attempt: number): Promise<string> => {
      if (attempt > 1 || this.sudoPassword === undefined) this.sudoPassword = await askSudoPassword(this.name);
      return this.sudoPassword;
    };
    return RootShell.open(this.destination, { askPassword, onNotice });
  }
}

/** The machines that one command has connected to. */
export class SshMachines {
  private readonly machines = new Map<string, SshMachine>();

  constructor(private readonly dialog: Dialog) {}

  /** @throws UserError */
  async connect(destination: string): Promise<SshMachine> {
    const machine = this.machines.get(destination) ?? (await SshMachine.connect(this.dialog, destination));
    this.machines.set(destination, machine);
    return machine;
  }

  async close(): Promise<void> {
    await Promise.all([...this.machines.values()].map((machine) => machine.close()));
  }
}
