import { Module } from '@nestjs/common';
import { ProxyModule } from '../proxy/proxy.module';
import { CustomResources } from './custom-resources';
import { DefinitionController } from './definition-controller';

/** The resources that CRDs define. */
@Module({ imports: [ProxyModule], providers: [CustomResources, DefinitionController] })
export class CustomResourcesModule {}
