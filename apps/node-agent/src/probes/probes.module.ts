import { Module } from '@nestjs/common';
import { NodeModule } from '../node/node.module';
import { ContainerHooks } from './container-hooks';
import { ProbeManager } from './probe-manager';

/** Runs the probes and lifecycle hooks of containers. */
@Module({ imports: [NodeModule], providers: [ProbeManager, ContainerHooks], exports: [ProbeManager, ContainerHooks] })
export class ProbesModule {}
