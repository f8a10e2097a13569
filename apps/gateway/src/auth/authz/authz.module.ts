import { Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { nodeRules, resources } from '#api';
import { CacheFeed } from '../../core/cache/cache-feed';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { AllowedPaths, busCredentialsPath } from './allowed-paths';
import { GraphFeed } from './node/graph-feed';
import { NodeAuthorizer } from './node/node-authorizer';
import { RbacAuthorizer } from './rbac-authorizer';
import { UnionAuthorizer } from './union-authorizer';

/** Decides about all requests. RBAC alone is `RbacAuthorizer`. */
export const AUTHORIZER = Symbol('Authorizer');

@Module({
  imports: [ResourcesModule],
  providers: [
    {
      provide: RbacAuthorizer,
      inject: [ResourceTable],
      useFactory: (table: ResourceTable) =>
        new RbacAuthorizer({
          roles: table.require(resources.roles).cache,
          roleBindings: table.require(resources.roleBindings).cache,
          clusterRoles: table.require(resources.clusterRoles).cache,
          clusterRoleBindings: table.require(resources.clusterRoleBindings).cache,
        }),
    },
    {
      provide: GraphFeed,
      inject: [ResourceTable, CacheFeed],
      useFactory: (table: ResourceTable, feed: CacheFeed) =>
        new GraphFeed(
          {
            pods: table.require(resources.pods).cache,
            persistentvolumes: table.require(resources.persistentVolumes).cache,
            volumeattachments: table.require(resources.volumeAttachments).cache,
            resourceslices: table.require(resources.resourceSlices).cache,
          },
          feed,
        ),
    },
    {
      provide: AUTHORIZER,
      inject: [GraphFeed, RbacAuthorizer],
      useFactory: (nodes: GraphFeed, rbac: RbacAuthorizer) =>
        new AllowedPaths(
          new Set([busCredentialsPath]),
          new UnionAuthorizer([new NodeAuthorizer(nodes.graph, nodeRules()), rbac]),
        ),
    },
  ],
  exports: [AUTHORIZER, RbacAuthorizer],
})
export class AuthorizationModule implements OnApplicationShutdown {
  constructor(@Inject(GraphFeed) private readonly nodes: GraphFeed) {}

  onApplicationShutdown(): void {
    this.nodes.stop();
  }
}
