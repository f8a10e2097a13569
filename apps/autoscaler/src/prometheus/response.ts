import { STATUS_CODES } from 'node:http';
import { type HttpResponse } from '#http';
import { tryParseJson } from '#machinery';

/** The value of one series. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  /** Milliseconds since the epoch. */
  readonly time: number;
  /** Finite. */
  readonly value: number;
}

/** Responses of Prometheus' query API. */
interface QueryResponse {
  readonly data?: {
    readonly resultType?: string;
    /** Histograms have no `value`. */
    readonly result?: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly value?: readonly [number, string];
    }[];
  };
  readonly error?: unknown;
}

const maximumMessage = 200;

/** @throws Error with the reason if the query has failed */
export function readResponse({ status, text }: HttpResponse): readonly Sample[] {
  const { data, error } = parse(text);
  if (typeof error === 'string') throw new Error(`Prometheus refuses the query: ${error.slice(0, maximumMessage)}`);
  if (status !== 200) throw new Error(`Prometheus responds with ${status} ${STATUS_CODES[status] ?? ''}`.trim());
  if (data?.resultType !== 'vector' || data.result === undefined) {
    throw new Error('the response is not from Prometheus; check PROMETHEUS_URL');
  }
  return data.result.flatMap(({ metric, value }) => {
    if (value === undefined) return [];
    const [seconds, number] = value;
    // As in prometheus-adapter, 0/0 is 0: there was nothing to measure.
    const parsed = number === 'NaN' ? 0 : Number(number);
    return Number.isFinite(parsed) ? [{ labels: metric, time: seconds * 1000, value: parsed }] : [];
  });
}

/** Returns an empty response for invalid JSON, such as the error page of a proxy. */
function parse(text: string): QueryResponse {
  return tryParseJson(text) ?? {};
}
