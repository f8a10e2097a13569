import { Module } from '@nestjs/common';
import { ProcessesModule } from '../processes/processes.module';
import { DashboardDomain } from './dashboard-domain';
import { DashboardTunnels } from './dashboard-tunnels';
import { DashboardController } from './dashboard.controller';

@Module({
  imports: [ProcessesModule],
  controllers: [DashboardController],
  providers: [DashboardDomain, DashboardTunnels],
  exports: [DashboardDomain],
})
export class DashboardModule {}
