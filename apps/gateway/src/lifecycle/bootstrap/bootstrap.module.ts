import { Module } from '@nestjs/common';
import { ApiModule } from '../../api/api.module';
import { EventsModule } from '../../transport/bus/events.module';
import { HttpModule } from '../../transport/http/http.module';
import { Bootstrap } from './bootstrap';
import { ClusterObjectsService } from './cluster-objects.service';
import { DefaultObjectsService } from './default-objects.service';

/** The objects that every cluster has. */
@Module({
  imports: [EventsModule, HttpModule, ApiModule],
  providers: [Bootstrap, ClusterObjectsService, DefaultObjectsService],
})
export class BootstrapModule {}
