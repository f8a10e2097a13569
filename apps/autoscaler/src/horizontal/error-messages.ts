import { errorMessage } from '#machinery';

/** Puts a prefix before the message of errors. */
export async function withPrefix<T>(prefix: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw new Error(`${prefix}${errorMessage(error)}`, { cause: error });
  }
}
