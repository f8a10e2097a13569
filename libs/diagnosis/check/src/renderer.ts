import { errorMessage, terminalText, UserError } from '#machinery';
import { tryProgram } from '#host';
import { largestInput } from './manifests';

const LIMIT_MS = 300_000;

/** Runs the user's Helm or kubectl for a file. Resolves with the manifests that it prints, or throws a UserError. */
export async function runRenderer(file: string, program: string, args: readonly string[]): Promise<string> {
  const limits = { limitMs: LIMIT_MS, maxOutput: largestInput };
  const { code, stdout, stderr, exceeded } = await tryProgram(program, args, limits).catch((error: unknown) => {
    throw new UserError(
      `${file} needs ${program} on the PATH; --no-render reads the files as they are (${errorMessage(error)})`,
    );
  });
  if (code === 0) return stdout;
  const reason = exceeded ? `it has exceeded the limit of its ${exceeded}` : stderr.trim();
  throw new UserError(
    `${program} cannot render ${file}:\n${reason
      .split('\n')
      .map((line) => terminalText(line))
      .join('\n')}`,
  );
}
