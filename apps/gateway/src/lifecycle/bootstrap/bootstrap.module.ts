import { type DynamicModule, Module, type ModuleMetadata } from '@nestjs/common';
import { type Logger } from '#telemetry';
import { LOGGER } from '../../core/core.module';
import { Writer } from '../../storage/registry/writer';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { Bootstrap } from './bootstrap';
import { ClusterObjectsService } from './cluster-objects.service';
import { DefaultObjectsService } from './default-objects.service';

/** The objects that every cluster has. */
@Module({})
export class BootstrapModule {
  /** @param imports modules that provide `ServerService` */
  static with(...imports: NonNullable<ModuleMetadata['imports']>): DynamicModule {
    return {
      module: BootstrapModule,
      imports: [ResourcesModule, ...imports],
      providers: [
        {
          provide: Bootstrap,
          inject: [ResourceTable, Writer, LOGGER],
          useFactory: (table: ResourceTable, writer: Writer, logger: Logger) => new Bootstrap(table, writer, logger),
        },
        ClusterObjectsService,
        DefaultObjectsService,
      ],
    };
  }
}
