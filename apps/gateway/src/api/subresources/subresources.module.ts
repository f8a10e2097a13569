import { Module } from '@nestjs/common';
import { type Clock } from '#machinery';
import { createTokenIssuer } from '#pki';
import { AdmissionChain } from '../../admission/admission';
import { AdmissionModule } from '../../admission/admission.module';
import { SUBRESOURCES } from '../api.module';
import { HandlersModule } from '../handlers.module';
import { ResourceHandlers } from '../resource-handlers';
import { Authenticator } from '../../auth/authn/authenticator';
import { AuthenticationModule } from '../../auth/authn/authn.module';
import { ServiceAccountTokenAuthenticator } from '../../auth/authn/service-account-tokens';
import { type Authorizer } from '../../auth/authz/attributes';
import { AUTHORIZER, AuthorizationModule } from '../../auth/authz/authz.module';
import { RbacAuthorizer } from '../../auth/authz/rbac-authorizer';
import { type GatewayConfig } from '../../config';
import { CLOCK, CONFIG } from '../../core/core.module';
import { NodeConnection } from '../../extensions/proxy/node-connection';
import { ProxyHandler } from '../../extensions/proxy/proxy-handler';
import { ProxyModule } from '../../extensions/proxy/proxy.module';
import { Reader } from '../../storage/registry/reader';
import { Writer } from '../../storage/registry/writer';
import { ResourceTable } from '../../core/resources/resource-table';
import { subresourceHandlers } from './subresource-list';

@Module({
  imports: [AdmissionModule, AuthenticationModule, AuthorizationModule, HandlersModule, ProxyModule],
  providers: [
    {
      provide: SUBRESOURCES,
      inject: [
        ...[CONFIG, CLOCK, ResourceTable, Reader, Writer, ResourceHandlers, AdmissionChain, NodeConnection],
        ...[ProxyHandler, RbacAuthorizer, AUTHORIZER, Authenticator, ServiceAccountTokenAuthenticator],
      ],
      useFactory: (
        { serviceAccounts: { issuer, keyPem, audiences } }: GatewayConfig,
        clock: Clock,
        table: ResourceTable,
        reader: Reader,
        writer: Writer,
        handlers: ResourceHandlers,
        admission: AdmissionChain,
        nodes: NodeConnection,
        proxy: ProxyHandler,
        rbac: RbacAuthorizer,
        authorizer: Authorizer,
        authenticator: Authenticator,
        serviceAccountTokens: ServiceAccountTokenAuthenticator,
      ) =>
        subresourceHandlers({
          ...{ clock, table, reader, writer, handlers, admission, nodes, proxy, rbac, authorizer, authenticator },
          serviceAccountTokens,
          tokenIssuer: createTokenIssuer({ issuer, keyPem, clock }),
          audiences,
        }),
    },
  ],
  exports: [SUBRESOURCES],
})
export class SubresourcesModule {}
