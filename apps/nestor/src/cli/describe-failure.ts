import { KubeconfigError } from '#client';
import { ApiError, errorMessage, isObject, terminalText } from '#machinery';

/** What to print for an error that ends a command: a message for failures of the cluster or the machine, and for a bug its stack trace. */
export function describeFailure(error: unknown): unknown {
  if (error instanceof ApiError)
    return `nestor: the request to the cluster failed with status ${error.status.code}: ${terminalText(error.message.trim())}`;
  // Node's message has the reason, and the path or address.
  const isExpected = error instanceof KubeconfigError || (isObject(error) && 'syscall' in error);
  return isExpected ? `nestor: ${errorMessage(error)}` : error;
}
