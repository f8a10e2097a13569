import { Module } from '@nestjs/common';
import { ApiModule } from '../../api/api.module';
import { AuditModule } from '../../api/audit/audit.module';
import { HttpModule } from '../http/http.module';
import { BusService } from './bus.service';

/** Serves the API on the bus, and to the gateway's own client. On stop, this ends before the HTTPS server. */
@Module({ imports: [HttpModule, ApiModule, AuditModule], providers: [BusService] })
export class BusRequestsModule {}
