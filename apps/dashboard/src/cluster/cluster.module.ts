import { Global, Module } from '@nestjs/common';
import { ApiServers } from './api-servers';

/** Connections to the API servers of the cluster. */
@Global()
@Module({ providers: [ApiServers], exports: [ApiServers] })
export class ClusterModule {}
