import { Module } from '@nestjs/common';
import { ReleaseRunner } from './release-runner';
import { ReleaseReconciler } from './release.reconciler';

@Module({ providers: [ReleaseReconciler, ReleaseRunner] })
export class ReleaseControllerModule {}
