import { Inject, Injectable, Module, type DynamicModule } from '@nestjs/common';
import { type ControllerDependencies } from '#controller';
import { readConfiguration } from './config/read-configuration';
import { DefaultSelectors } from './default-selectors';
import { SchedulerMetrics } from './metrics';
import { createProfile } from './profile';
import { Scheduler } from './scheduler';
import { defaultQueueSettings } from './scheduling-queue';

export interface SchedulerConfig {
  /** The scheduler is responsible for pods with this `spec.schedulerName`. Default `default-scheduler`. */
  readonly schedulerName?: string;
  /** The text of a `KubeSchedulerConfiguration`. Its profiles replace `schedulerName`. */
  readonly configuration?: string | undefined;
}

const DEPENDENCIES = Symbol('dependencies');
const CONFIG = Symbol('config');

/** Provides the scheduler in Nest. */
@Injectable()
export class SchedulerService {
  readonly scheduler: Scheduler;

  constructor(@Inject(DEPENDENCIES) dependencies: ControllerDependencies, @Inject(CONFIG) config: SchedulerConfig) {
    const { schedulerName, configuration } = config;
    const { profiles, queue, ignored } =
      configuration === undefined
        ? { profiles: [createProfile({ schedulerName })], queue: defaultQueueSettings, ignored: [] }
        : readConfiguration(configuration);
    if (ignored.length > 0)
      dependencies.logger.warn({ fields: ignored }, "fields of the scheduler's configuration have no effect");
    this.scheduler = new Scheduler(
      profiles,
      queue,
      dependencies,
      new SchedulerMetrics(dependencies.metrics, dependencies.clock),
      new DefaultSelectors(dependencies.informers),
    );
  }
}

@Module({})
export class SchedulerModule {
  static with(config: SchedulerConfig, dependencies: ControllerDependencies): DynamicModule {
    return {
      module: SchedulerModule,
      providers: [
        SchedulerService,
        { provide: DEPENDENCIES, useValue: dependencies },
        { provide: CONFIG, useValue: config },
      ],
    };
  }
}
