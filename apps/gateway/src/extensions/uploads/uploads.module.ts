import { type DynamicModule, Module } from '@nestjs/common';
import { UPLOADS } from '../../core/tokens';
import { Committer } from './committer';
import { Copies } from './copies';
import { Keeper } from './keeper';
import { UploadsHandler } from './uploads-handler';

/** Images that users upload (ADR 57). Only the gateways of `nestor server` load it. */
@Module({ providers: [Committer, Copies, { provide: UPLOADS, useClass: UploadsHandler }], exports: [UPLOADS] })
export class UploadsModule {
  static forRoot(isWorker: boolean): DynamicModule {
    return { module: UploadsModule, global: true, providers: isWorker ? [] : [Keeper] };
  }
}
