import { type Bus } from '#bus';
import { type ServerConfig } from '#serving/extension-server';
import { type Database } from '#postgres';
import { type ForwardConfig } from './forward/forward-config';
import { type RetentionPolicy } from './storage/partitions';

export interface LogsConfig {
  /** Has the schema of this application. */
  readonly database: Pick<Database, 'source'>;
  readonly retention: RetentionPolicy;
  /** Another system that gets all lines. */
  readonly forward?: ForwardConfig;
  /** Carries the logs of the node agents. */
  readonly bus: Bus;
  /** Absent: the application serves no API. */
  readonly server?: ServerConfig;
}
