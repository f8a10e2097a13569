import { Module } from '@nestjs/common';
import { HttpModule } from '../http/http.module';
import { StreamsModule } from '../streams/streams.module';
import { ServerService } from './server.service';

@Module({ imports: [HttpModule, StreamsModule], providers: [ServerService], exports: [ServerService] })
export class ServerModule {}
