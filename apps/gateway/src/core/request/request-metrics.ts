import { type ApiRequest } from './api-request';

/** Measures the number and duration of requests. */
export interface RequestObserver {
  /**
   * Call it when a request starts, and the returned function once when it ends.
   * @param url path and query
   */
  begin(method: string, url: string): (request: ApiRequest | undefined, code: number) => void;
}
