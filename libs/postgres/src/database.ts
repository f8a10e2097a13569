import { type ClientBase } from 'pg';
import { type DataSource, type EntitySchema, type MigrationInterface } from 'typeorm';
import { type Clock, pollUntil } from '#machinery';
import { type PostgresServer, type ServerAddress } from '#process';
import { type Logger, type RunningComponent } from '#telemetry';
import { PostgresError } from './postgres-error';
import { useSchema } from './search-path';

export interface DatabaseOptions {
  readonly server: PostgresServer;
  /** Name of the service's PostgreSQL schema. Services share a database, and each has a schema of its own. */
  readonly schema: string;
  // The constructors of any class.
  readonly entities: readonly (EntitySchema | (abstract new () => object))[];
  /** In the order of their timestamps, which end their names. Names in their statements refer to the schema. */
  readonly migrations: readonly (new () => MigrationInterface)[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborts waiting for the server. */
  readonly signal?: AbortSignal;
}

/** The migrated schema of a service. A query after a lost connection opens a new one. */
export interface Database extends RunningComponent {
  readonly source: DataSource;
}

const MAX_CONNECTIONS = 8;
const CONNECT_MS = 10_000;
const IDLE_MS = 30_000;
/** How long a server may take until it accepts connections, for example when services start together. */
const PATIENCE_MS = 60_000;
const RETRY_MS = 250;

/** Error codes of Node.js and PostgreSQL after which connecting is retried. */
const passing = new Set([
  'ECONNREFUSED',
  'ENOENT',
  'ECONNRESET',
  'EAI_AGAIN',
  'ENOTFOUND',
  'ETIMEDOUT',
  '57P03',
  '53300',
]);

/**
 * Connects to the server, and brings the service's schema up to date. Several replicas may do so at the same time.
 * @throws PostgresError if the server cannot be used
 */
export async function openDatabase(options: DatabaseOptions): Promise<Database> {
  const { server, schema, logger } = options;
  if (!/^[a-z][a-z0-9_]*$/.test(schema)) throw new Error(`${schema} is not a name for a schema`);
  const address = await server.address();
  const { alternatives = [], ignoredParameters: parameters = [] } = address;
  if (parameters.length > 0) logger.warn({ parameters }, 'parameters of the database URL have no effect');
  const source = await connect([address, ...alternatives], options);
  const stop = async (): Promise<void> => {
    if (source.isInitialized) await source.destroy();
  };
  try {
    await migrate(source, schema);
  } catch (error) {
    await stop();
    throw error;
  }
  return { name: `database ${schema}`, source, stop };
}

/** Uses the first address that accepts writes. Later connections go to the same one. */
async function connect(addresses: readonly ServerAddress[], options: DatabaseOptions): Promise<DataSource> {
  const { clock, logger, signal } = options;
  let failures: { readonly address: ServerAddress; readonly error: NodeJS.ErrnoException }[] = [];
  const passed = () => failures.filter(({ error }) => passing.has(error.code ?? ''));
  const causes = () => failures.map(({ address, error }) => `${address.host}: ${error.message || error.code}`);
  const giveUp = (): never => {
    const message = `cannot connect to PostgreSQL at ${[...new Set(causes())].join('; ')}`;
    throw new PostgresError(message, { cause: failures.at(-1)?.error });
  };
  const source = await pollUntil(clock, { timeoutMs: PATIENCE_MS, intervalMs: RETRY_MS, signal }, async () => {
    failures = [];
    for (const address of addresses) {
      // A server that is just starting must not make `prefer` give up TLS.
      if (passed().some(({ address: { host, port } }) => host === address.host && port === address.port)) continue;
      try {
        return await connectTo(address, options);
      } catch (error) {
        failures.push({ address, error: error as Error });
      }
    }
    if (passed().length === 0) giveUp();
    logger.debug({ causes: causes() }, 'waiting for PostgreSQL');
    return undefined;
  });
  return source ?? giveUp();
}

/** Loads TypeORM only now, since this library is also imported for its settings. */
async function connectTo(address: ServerAddress, options: DatabaseOptions): Promise<DataSource> {
  const typeorm = await import('typeorm');
  const { schema, logger } = options;
  const { host, port, username, password, database, ssl = false } = address;
  const source = new typeorm.DataSource({
    ...{ host, port, username, password, database, ssl },
    type: 'postgres',
    schema,
    entities: [...options.entities],
    migrations: [...options.migrations],
    migrationsTableName: 'migrations',
    migrationsTransactionMode: 'each',
    synchronize: false,
    logging: false,
    poolSize: MAX_CONNECTIONS,
    connectTimeoutMS: address.connectTimeoutMs ?? CONNECT_MS,
    applicationName: address.applicationName ?? `nestor ${schema}`,
    poolErrorHandler: (error: unknown) => logger.warn({ err: error }, 'lost a connection to PostgreSQL'),
    extra: {
      idleTimeoutMillis: IDLE_MS,
      keepAlive: true,
      options: address.options,
      enableChannelBinding: address.usesChannelBinding,
      onConnect: (client: ClientBase) => useSchema(client, schema),
    },
  });
  await source.initialize();
  try {
    const [session] = await source.query<{ transaction_read_only: string }[]>('SHOW transaction_read_only');
    if (session?.transaction_read_only === 'on') throw new Error('the server is read-only');
    return source;
  } catch (error) {
    await source.destroy();
    throw error;
  }
}

/** One replica at a time. The lock belongs to a transaction, so it ends with a process that is killed, and it works through a pooler. */
async function migrate(source: DataSource, schema: string): Promise<void> {
  await source.transaction(async (locked) => {
    await locked.query('SET LOCAL idle_in_transaction_session_timeout = 0');
    await locked.query(`SELECT pg_advisory_xact_lock(hashtextextended('nestor migrations ${schema}', 0))`);
    // `IF NOT EXISTS` needs the right to create schemas even if an administrator has created this one.
    const found = await source.query<unknown[]>('SELECT FROM pg_namespace WHERE nspname = $1', [schema]);
    if (found.length === 0) await source.query(`CREATE SCHEMA ${schema}`);
    await source.runMigrations();
  });
}
