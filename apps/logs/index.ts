import { logQueue } from '#bus/log-batches';
import { BusServer } from '#bus/nest';
import { type ControllerDependencies, startController } from '#controller';
import { createHttpAdapter, type ExtensionService, serverConfig } from '#serving/extension-server';
import { openDatabase, PostgresError, serverFromSettings } from '#postgres';
import { type ComponentDependencies, type Settings, users } from '#process';
import { type RunningComponent } from '#telemetry';
import { type LogsConfig } from './src/config';
import { forwardConfig } from './src/forward/forward-config';
import { LogsModule } from './src/logs.module';
import { type settings } from './src/settings';
import { migrations } from './src/storage/migrations';
import { Partitions } from './src/storage/partitions';

const service: ExtensionService = {
  name: 'nestor-logs',
  managedBy: 'logs.nestor',
  description: 'log service',
  isOptional: true,
};

/** Connects to the database, and starts the log service. */
export async function startLogs(
  values: Settings<typeof settings>,
  dependencies: ComponentDependencies,
): Promise<RunningComponent> {
  const postgres = serverFromSettings(values) ?? dependencies.postgres;
  if (postgres === undefined) throw new PostgresError('DATABASE_URL or DATABASE_URL_FILE must be set');
  const own = dependencies.as(users.logs, 'logs');
  const { clock, logger } = own;
  const database = await openDatabase({ server: postgres, schema: 'logs', entities: [], migrations, clock, logger });
  const server = serverConfig(service, values, dependencies, { user: users.logs, agent: 'log-service' });
  try {
    const retention = { maximumAgeMs: values.LOGS_RETENTION, maximumBytes: values.LOGS_SPACE * 2 ** 20 };
    await new Partitions(database.source).advance(clock.now(), retention.maximumBytes);
    const running = await createLogs(
      { database, retention, forward: forwardConfig(values, clock, logger), bus: dependencies.bus, server },
      own,
    );
    const stop = async (): Promise<void> => {
      await running.stop();
      await database.stop();
    };
    return { ...running, stop };
  } catch (error) {
    await database.stop();
    throw error;
  }
}

export function createLogs(config: LogsConfig, dependencies: ControllerDependencies): Promise<RunningComponent> {
  const { server } = config;
  return startController({
    name: 'logs',
    module: LogsModule,
    config,
    dependencies,
    transport: new BusServer(config.bus, logQueue),
    ...(server === undefined ? {} : { httpAdapter: createHttpAdapter(server.keyPair, server.caPem) }),
  });
}
