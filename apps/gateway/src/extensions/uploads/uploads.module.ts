import { type DynamicModule, Module } from '@nestjs/common';
import { UPLOADS } from '../../core/tokens';
import { UploadCommitter } from './committer';
import { UploadCopies } from './copies';
import { UploadKeeper } from './keeper';
import { UploadsHandler } from './uploads-handler';

/** Images that users upload (ADR 57). Only the gateways of `nestor server` load it. */
@Module({
  providers: [UploadCommitter, UploadCopies, { provide: UPLOADS, useClass: UploadsHandler }],
  exports: [UPLOADS],
})
export class UploadsModule {
  static forRoot(isWorker: boolean): DynamicModule {
    return { module: UploadsModule, global: true, providers: isWorker ? [] : [UploadKeeper] };
  }
}
