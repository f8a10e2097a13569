import { ApiError, decodeJson, type Status } from '#machinery';
import { type Outcome } from './contract';

/** Parses a response of the host in the test's own context, and throws errors there. */
export async function take<T>(response: Promise<string>): Promise<T> {
  const { value, status, error } = decodeJson(await response) as unknown as Outcome;
  if (status !== undefined) throw new ApiError(status as Status);
  if (error !== undefined) throw new Error(error);
  return value as T;
}
