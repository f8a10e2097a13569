import { Module } from '@nestjs/common';
import { ProxyModule } from '../proxy/proxy.module';
import { CustomResources } from './custom-resources';
import { CrdController } from './crd-controller';

/** The resources that CRDs define. */
@Module({ imports: [ProxyModule], providers: [CustomResources, CrdController] })
export class CustomResourcesModule {}
