import { type Settings } from '#process';
import { type settings } from '../settings';

/** A Prometheus server, or another one with its query API. */
export interface PrometheusConfig {
  /** May have a path, and a user with password. */
  readonly url: string;
  /** Path of a file with a bearer token. Read for each query, since tokens are renewed. */
  readonly tokenFile?: string | undefined;
  /** CA of the server's certificate. Default: the public ones. */
  readonly caPem?: string | undefined;
}

/** @returns undefined without a server */
export function prometheusConfig(values: Settings<typeof settings>): PrometheusConfig | undefined {
  const { PROMETHEUS_URL: url, PROMETHEUS_TOKEN_FILE: tokenFile, PROMETHEUS_CA_FILE: caPem } = values;
  return url === undefined ? undefined : { url, tokenFile, caPem };
}
