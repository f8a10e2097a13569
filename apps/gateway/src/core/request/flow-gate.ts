import { type ApiRequest } from './api-request';

/** The decision of flow control about a request. */
export interface Ticket {
  /** Headers that name the flow schema and the priority level in the response. */
  readonly headers: Readonly<Record<string, string>>;
  /** Set if the request is rejected: the number of seconds after which the client may try again. */
  readonly retryAfterSeconds?: number;
  /** Call it when the request is answered; for a watch, when it has started. Further calls have no effect. */
  end(): void;
}

/** Limits how many requests run at once. */
export interface FlowGate {
  /**
   * Resolves when the request may run, or is rejected. Does not return a promise if it may run at once.
   * @returns undefined for requests without limits
   */
  admit(request: ApiRequest): Ticket | Promise<Ticket> | undefined;
}
