import { databaseSettings, extensionServerSettings, type SettingsTable } from '#process';

/** Settings from the environment. */
export const settings = {
  ...databaseSettings,
  ...extensionServerSettings,
  LOGS_RETENTION: { kind: 'duration', default: '168h', help: 'how long lines are kept' },
  LOGS_SPACE: {
    kind: 'integer',
    default: '10240',
    help: 'space for lines in the database, in MiB. If it is used up, the oldest ones are removed',
  },
  LOGS_FORWARD_URL: {
    kind: 'url',
    optional: true,
    absent: 'lines are only in the database',
    help: 'server to which all log lines are forwarded',
  },
  LOGS_FORWARD_TO: {
    kind: 'choice',
    choices: ['elasticsearch', 'opensearch', 'loki'],
    default: 'elasticsearch',
    help: 'type of the server at LOGS_FORWARD_URL',
  },
  LOGS_FORWARD_AUTHORIZATION_FILE: {
    kind: 'path',
    optional: true,
    absent: 'none',
    help: 'path of a file with the header Authorization for LOGS_FORWARD_URL, such as "ApiKey …", read for each request',
  },
  LOGS_FORWARD_CA_FILE: {
    kind: 'file',
    optional: true,
    absent: 'public CAs',
    help: "CA of LOGS_FORWARD_URL's certificate",
  },
  LOGS_FORWARD_INDEX: {
    kind: 'string',
    default: 'nestor-logs',
    help: 'prefix of the names of the daily indices (Elasticsearch, OpenSearch)',
  },
  LOGS_FORWARD_TENANT: { kind: 'string', optional: true, absent: 'none', help: 'tenant (Loki)' },
} as const satisfies SettingsTable;
