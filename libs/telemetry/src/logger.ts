import pino, { type Logger } from 'pino';

export type { Logger } from 'pino';

export interface LoggerOptions {
  /** pino's levels: `trace` … `fatal`, or `silent`. */
  readonly level: string;
  /** Destination of the log lines. Default: standard error. */
  readonly destination?: pino.DestinationStream;
}

/** A structured JSON logger. It redacts authorization headers, tokens, passwords and `data` in the top two levels of the logged object. */
export function createLogger(component: string, options: LoggerOptions): Logger {
  return pino(
    {
      name: component,
      level: options.level,
      base: undefined,
      serializers: { err: (error: unknown) => serializeError(error) },
      redact: ['authorization', '*.authorization', 'token', '*.token', 'password', '*.password', 'data', '*.data'],
    },
    options.destination ?? pino.destination(2),
  );
}

/** A logger without output, for tests. */
export function silentLogger(): Logger {
  // Without a destination pino would open standard output and add a listener for the exit of the process.
  return pino({ level: 'silent' }, { write: () => undefined });
}

interface SerializedError {
  readonly type: string;
  readonly message: string;
  readonly code?: string | number;
  readonly stack?: string;
  readonly cause?: SerializedError;
}

const MAX_CAUSES = 5;

/**
 * Converts a thrown value to plain data. Errors may have frozen, cyclic or secret properties, such as an API response or a request, so only
 * the standard fields are copied.
 */
function serializeError(error: unknown, depth = 0): SerializedError {
  if (!(error instanceof Error)) return { type: typeof error, message: String(error) };
  const { code } = error as { code?: unknown };
  return {
    type: error.name,
    message: error.message,
    ...(typeof code === 'string' || typeof code === 'number' ? { code } : {}),
    ...(error.stack === undefined ? {} : { stack: error.stack }),
    ...(error.cause === undefined || depth >= MAX_CAUSES ? {} : { cause: serializeError(error.cause, depth + 1) }),
  };
}
