import { type Clock } from '#machinery';
import { type Settings } from '#process';
import { type Logger } from '#telemetry';
import { settings } from '../settings';
import { Connection } from './connection';
import { type Destination } from './destination';
import { Elasticsearch } from './elasticsearch';
import { Loki } from './loki';

export interface ForwardConfig {
  /** Distinguishes the destination from others, for which other lines may be missing. */
  readonly name: string;
  readonly destination: Destination;
  readonly close: () => void;
}

/** @returns undefined if lines are not forwarded */
export function forwardConfig(
  values: Settings<typeof settings>,
  clock: Clock,
  logger: Logger,
): ForwardConfig | undefined {
  const { LOGS_FORWARD_TO: type, LOGS_FORWARD_URL: url, LOGS_FORWARD_INDEX: index } = values;
  for (const [name, needs] of unusedSettings(values)) logger.warn(`${name} has no effect without ${needs}`);
  if (url === undefined) return undefined;
  const connection = new Connection({
    url,
    authorizationFile: values.LOGS_FORWARD_AUTHORIZATION_FILE,
    caPem: values.LOGS_FORWARD_CA_FILE,
  });
  const destination =
    type === 'loki'
      ? new Loki(connection, values.LOGS_FORWARD_TENANT, logger)
      : new Elasticsearch(connection, index, clock);
  const { host, pathname } = new URL(url);
  const name = `${type} ${host}${pathname} ${type === 'loki' ? (values.LOGS_FORWARD_TENANT ?? '') : index}`.trim();
  return { name, destination, close: () => connection.close() };
}

/** The settings that are given in vain, each with what it needs. */
function unusedSettings(values: Settings<typeof settings>): readonly (readonly [name: string, needs: string])[] {
  const { LOGS_FORWARD_URL: url, LOGS_FORWARD_TO: type } = values;
  const hasUrl = url !== undefined;
  const hasIndex = values.LOGS_FORWARD_INDEX !== settings.LOGS_FORWARD_INDEX.default;
  const rows = [
    ['LOGS_FORWARD_TO', type !== settings.LOGS_FORWARD_TO.default && !hasUrl, 'LOGS_FORWARD_URL'],
    ['LOGS_FORWARD_AUTHORIZATION_FILE', values.LOGS_FORWARD_AUTHORIZATION_FILE && !hasUrl, 'LOGS_FORWARD_URL'],
    ['LOGS_FORWARD_CA_FILE', values.LOGS_FORWARD_CA_FILE && !url?.startsWith('https:'), 'an HTTPS LOGS_FORWARD_URL'],
    ['LOGS_FORWARD_INDEX', hasIndex && (!hasUrl || type === 'loki'), 'Elasticsearch or OpenSearch at LOGS_FORWARD_URL'],
    ['LOGS_FORWARD_TENANT', values.LOGS_FORWARD_TENANT && (!hasUrl || type !== 'loki'), 'Loki at LOGS_FORWARD_URL'],
  ] as const;
  return rows.flatMap(([name, isUnused, needs]) => (isUnused ? [[name, needs] as const] : []));
}
