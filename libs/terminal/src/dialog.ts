import { createInterface } from 'node:readline';

/** How a command talks to the person who runs it. */
export interface Dialog {
  readonly say: (text: string) => void;
  readonly warn: (text: string) => void;
  readonly confirm: (question: string) => Promise<boolean>;
}

/** Looks up `console` at each call, because `reserveStandardOutput` replaces it. */
export const terminalDialog: Dialog = {
  say: (text) => console.log(text),
  warn: (text) => console.error(text),
  confirm: isConfirmed,
};

/** Asks on the terminal. The end of the input counts as no. */
async function isConfirmed(question: string): Promise<boolean> {
  process.stdout.write(`${question} Type yes: `);
  const lines = createInterface({ input: process.stdin });
  const answer = await new Promise<string>((resolve) => lines.once('line', resolve).once('close', () => resolve('')));
  lines.close();
  return /^y(es)?$/i.test(answer.trim());
}
