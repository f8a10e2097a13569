import { createInterface } from 'node:readline';

/** Asks on the terminal. The end of the input counts as no. */
export async function isConfirmed(question: string): Promise<boolean> {
  process.stdout.write(`${question} Type yes: `);
  const lines = createInterface({ input: process.stdin });
  const answer = await new Promise<string>((resolve) => lines.once('line', resolve).once('close', () => resolve('')));
  lines.close();
  return /^y(es)?$/i.test(answer.trim());
}
