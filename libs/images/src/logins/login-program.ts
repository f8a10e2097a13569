import { isObject, type JsonObject } from '#machinery';
import { tryProgram } from '#host';

/** The kubelet's limit for a credential provider. It leaves a user time to unlock a keychain, too. */
const defaultLimitMs = 60_000;
const maxOutput = 1 << 20;
const maxMessageLength = 500;

export interface ProgramContext {
  readonly env: NodeJS.ProcessEnv;
  /** Kills running programs. */
  readonly signal?: AbortSignal;
  /** Default: a minute. */
  readonly limitMs?: number;
}

/** A program that prints credentials has failed. */
export class LoginProgramError extends Error {
  override readonly name = 'LoginProgramError';

  constructor(
    message: string,
    /** The start of the standard output of a program that has exited with an error. It may contain secrets. */
    readonly stdout = '',
  ) {
    super(message);
  }
}

/** Runs a program that prints credentials as a JSON object. Rejects with `LoginProgramError`, whose message never has that output. */
export async function runLoginProgram(
  program: string,
  args: readonly string[],
  input: string,
  { env, signal, limitMs = defaultLimitMs }: ProgramContext,
): Promise<JsonObject> {
  const fail = (problem: string, output?: string): never => {
    throw new LoginProgramError(`${program} ${problem}`, output);
  };
  const result = await tryProgram(program, args, { input, env, signal, limitMs, maxOutput }).catch((error: Error) => {
    const { code, message } = (error.cause ?? error) as NodeJS.ErrnoException;
    return fail(code === 'ENOENT' ? 'is not installed' : `has failed: ${message}`);
  });
  if (result.code === 0) return parseObject(result.stdout) ?? fail('did not print a JSON object');
  if (result.exceeded === 'output') return fail('printed more than 1 MiB');
  if (result.exceeded === 'time') return fail(`did not finish within ${limitMs / 1000} s`);
  const said = result.stderr.trim().slice(0, maxMessageLength);
  const ending = result.signal ? `was ended by ${result.signal}` : `exited with code ${result.code}`;
  return fail(`${ending}${said && `: ${said}`}`, result.stdout.trim().slice(0, maxMessageLength));
}

/** Undefined if the text is not a JSON object. The parser's message is dropped, because it quotes the text. */
export function parseObject(text: string): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
