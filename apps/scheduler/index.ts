import { NestFactory } from '@nestjs/core';
import { type ControllerDependencies } from '#controller';
import { type RunningComponent } from '#telemetry';
import { Scheduler } from './src/scheduler';
import { type SchedulerConfig, SchedulerModule } from './src/scheduler.module';

/** Starts the scheduler, which binds pods while this replica leads. Resolves without waiting for leadership. */
export async function createScheduler(
  config: SchedulerConfig,
  dependencies: ControllerDependencies,
): Promise<RunningComponent> {
  const context = await NestFactory.createApplicationContext(SchedulerModule.with(config, dependencies), {
    logger: false,
    abortOnError: false,
  });
  let stopped: Promise<void> | undefined;
  const countQueued = (): number => context.get(Scheduler).countQueued();
  return { name: 'scheduler', countQueued, stop: () => (stopped ??= context.close()) };
}
