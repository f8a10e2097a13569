import { Module } from '@nestjs/common';
import { CausesModule } from './causes/causes.module';
import { ClusterModule } from './cluster/cluster.module';
import { ComposeModule } from './compose/compose.module';
import { ControlPlaneModule } from './control-plane/control-plane.module';
import { DatabaseModule } from './database/database.module';
import { HistoryModule } from './history/history.module';
import { NamespacesModule } from './namespaces/namespaces.module';
import { PortForwardsModule } from './port-forwards/port-forwards.module';
import { ProxyModule } from './proxy/proxy.module';
import { ServerModule } from './server/server.module';
import { SessionsModule } from './sessions/sessions.module';
import { TimelineModule } from './timeline/timeline.module';

@Module({
  imports: [
    DatabaseModule,
    SessionsModule,
    ClusterModule,
    ProxyModule,
    CausesModule,
    ComposeModule,
    ControlPlaneModule,
    HistoryModule,
    NamespacesModule,
    PortForwardsModule,
    TimelineModule,
    ServerModule,
  ],
})
export class DashboardModule {}
