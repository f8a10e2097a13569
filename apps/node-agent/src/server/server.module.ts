import { Module } from '@nestjs/common';
import { type ObjectClient } from '#client';
import { type Clock } from '#machinery';
import { DelegatedAccess, kubeletLifetimes } from '#serving/access';
import { type Logger } from '#telemetry';
import { ContainersModule } from '../containers/containers.module';
import { MetricsModule } from '../metrics/metrics.module';
import { NodeModule } from '../node/node.module';
import { ProbesModule } from '../probes/probes.module';
import { CLIENT, CLOCK, LOGGER } from '../tokens';
import { ContainerLogs } from './logs';
import { NodeAccess } from './node-access';
import { PodFinder } from './pod-finder';
import { PortForwarder } from './port-forward';
import { RemoteCommands } from './remote-command';
import { Reports } from './reports';
import { NodeServer } from './server';

/** The kubelet's HTTPS API: logs, exec, port-forwarding and metrics. */
@Module({
  imports: [ContainersModule, NodeModule, ProbesModule, MetricsModule],
  providers: [
    NodeServer,
    NodeAccess,
    PodFinder,
    Reports,
    ContainerLogs,
    RemoteCommands,
    PortForwarder,
    {
      provide: DelegatedAccess,
      useFactory: (client: ObjectClient, clock: Clock, logger: Logger) =>
        new DelegatedAccess({ client, clock, logger, lifetimes: kubeletLifetimes }),
      inject: [CLIENT, CLOCK, LOGGER],
    },
  ],
  exports: [NodeServer],
})
export class ServerModule {}
