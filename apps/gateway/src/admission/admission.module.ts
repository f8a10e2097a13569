import { Module } from '@nestjs/common';
import { AuthModule } from '../auth/auth.module';
import { ProxyModule } from '../extensions/proxy/proxy.module';
import { ADMISSION } from '../storage/registry/writer';
import { StorageModule } from '../storage/storage.module';
import { AdmissionChain } from './admission';
import { AdmissionPlugins } from './plugins';
import { PolicyStatusController } from './policy-status/policy-status-controller';

@Module({
  imports: [AuthModule, ProxyModule, StorageModule],
  providers: [
    { provide: AdmissionChain, useClass: AdmissionPlugins },
    { provide: ADMISSION, useExisting: AdmissionChain },
    PolicyStatusController,
  ],
  exports: [AdmissionChain, ADMISSION],
})
export class AdmissionModule {}
