import { Module } from '@nestjs/common';
import { NodeModule } from '../node/node.module';
import { VolumesModule } from '../volumes/volumes.module';
import { DirectorySizes } from './directory-sizes';
import { FileSystems } from './file-systems';
import { NodeMetrics } from './node-metrics';
import { NodeUsage } from './node-usage';
import { UsageReporter } from './usage-reporter';

/** Measures the node, its pods and their volumes. */
@Module({
  imports: [NodeModule, VolumesModule],
  providers: [NodeMetrics, NodeUsage, UsageReporter, FileSystems, DirectorySizes],
  exports: [NodeMetrics, NodeUsage, UsageReporter, FileSystems, DirectorySizes],
})
export class MetricsModule {}
