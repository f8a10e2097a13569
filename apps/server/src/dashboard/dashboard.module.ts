import { Module } from '@nestjs/common';
import { ProcessesModule } from '../processes/processes.module';
import { DashboardTunnels } from './dashboard-tunnels';
import { DashboardController } from './dashboard.controller';

@Module({ imports: [ProcessesModule], controllers: [DashboardController], providers: [DashboardTunnels] })
export class DashboardModule {}
