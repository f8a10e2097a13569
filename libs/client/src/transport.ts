import { type DeepReadonly, type JsonValue } from '#machinery';
import { type RawCall } from './object-client';

export type Body = DeepReadonly<JsonValue>;

export interface Reply {
  /** HTTP status code. */
  readonly status: number;
  readonly body: Body;
}

/** Sends a call to the API and returns the response, also if it is an error. */
export interface Transport {
  /** Rejects with `TransportError` if there is no response. */
  call(call: RawCall): Promise<Reply>;
  close(): Promise<void>;
}

/** There was no response. */
export class TransportError extends Error {
  override readonly name = 'TransportError';

  constructor(
    message: string,
    /** The request certainly did not reach the API, so a retry is always safe. */
    readonly isUnsent: boolean,
  ) {
    super(message);
  }
}
