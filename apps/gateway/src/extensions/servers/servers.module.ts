import { Global, Module } from '@nestjs/common';
import { AuthModule } from '../../auth/auth.module';
import { SERVERS } from '../../core/tokens';
import { StorageModule } from '../../storage/storage.module';
import { ServersHandler } from './servers-handler';

/** Only the gateways of `nestor server` load it. */
@Global()
@Module({
  imports: [AuthModule, StorageModule],
  providers: [{ provide: SERVERS, useClass: ServersHandler }],
  exports: [SERVERS],
})
export class ServersModule {}
