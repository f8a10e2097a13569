import { Global, Module } from '@nestjs/common';
import { RELEASES } from '../../core/tokens';
import { StorageModule } from '../../storage/storage.module';
import { ReleaseApi } from './release-api';

/** Only the gateways of a cluster with a release controller load it (ADR 68). */
@Global()
@Module({ imports: [StorageModule], providers: [{ provide: RELEASES, useClass: ReleaseApi }], exports: [RELEASES] })
export class ReleasesModule {}
