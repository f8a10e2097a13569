import { type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { type Clock } from '#machinery';
import { storeErrors } from '../src/errors';
import { StoreError } from '../src/key-value-store';
import { type Connector, readResponse } from './connector';

export interface UnaryCall {
  /** Absent: sends a GET request without a body. */
  readonly body?: Buffer;
  readonly headers: OutgoingHttpHeaders;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

/** Sends one request. Rejects with `unavailable` and the peer's error message. */
export function callUnary(
  connector: Connector,
  path: string,
  { body, headers, timeoutMs, clock }: UnaryCall,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const length = body === undefined ? {} : { 'content-length': body.length };
    const request = connector.request(body === undefined ? 'GET' : 'POST', path, { ...headers, ...length });
    const timer = clock.setTimer(timeoutMs, () => request.destroy(storeErrors.peer('the request timed out')));
    const fail = (error: Error): void => {
      timer.cancel();
      reject(error instanceof StoreError ? error : storeErrors.peer(error.message));
    };
    request.on('error', fail);
    request.on('response', (response: IncomingMessage) => {
      readResponse(response).then((response) => {
        timer.cancel();
        resolve(response);
      }, fail);
    });
    request.end(body);
  });
}
