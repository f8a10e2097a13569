import { createInterface } from 'node:readline';
import { isatty } from 'node:tty';
import { UserError } from '#machinery';
import { type PlanDialog } from '#plans';
import { addClusterFlags } from './advised-commands';
import { progressStream } from './output';
import { type SshCaller } from './ssh-caller';

const PIPED_ANSWER_MS = 3000;

/** How a command talks to the person who runs it. */
export interface Dialog extends PlanDialog {
  readonly note: (text: string) => void;
  /** Absent if the person is on this machine. */
  readonly ssh?: SshCaller;
}

/** Looks up `console` at each call, because `reserveStandardOutput` replaces it. */
export const terminalDialog: Dialog = {
  say: (text) => console.log(addClusterFlags(text)),
  note: (text) => console.error(addClusterFlags(text)),
  confirm: isConfirmed,
  // A script that captures the output would wait for the answer to a question that nobody sees.
  isInteractive: isatty(0) && isatty(1),
};

/** Like `terminalDialog`, but a pipe must already have the answer, because programs often keep the input of a command open and never write to it. */
export const nonBlockingDialog: Dialog = {
  ...terminalDialog,
  confirm: (question) => isConfirmed(question, isatty(0) ? undefined : PIPED_ANSWER_MS),
};

/** From now on, `terminalDialog` puts its questions to the user of `--ssh`. Call it before the command starts. */
export function relayTerminalDialog(relay: Required<Pick<Dialog, 'ssh' | 'confirm' | 'isInteractive'>>): void {
  Object.assign(terminalDialog, relay);
}

/** Asks on the terminal. The end of the input counts as no, and so does Ctrl-C, which the command may otherwise only note for later. */
async function isConfirmed(question: string, limitMs?: number): Promise<boolean> {
  progressStream().write(`${question} Type yes: `);
  const lines = createInterface({ input: process.stdin });
  const close = (): void => lines.close();
  process.once('SIGINT', close);
  let timer: NodeJS.Timeout | undefined;
  const answer = await new Promise<string | undefined>((resolve) => {
    lines.once('line', resolve).once('close', () => resolve(''));
    if (limitMs !== undefined) timer = setTimeout(() => resolve(undefined), limitMs);
  });
  clearTimeout(timer);
  process.off('SIGINT', close);
  close();
  if (answer === undefined) throw new UserError('standard input has no answer, so nothing was changed; add --yes');
  return /^y(es)?$/i.test(answer.trim());
}
