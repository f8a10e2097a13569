import { Module } from '@nestjs/common';
import { Authenticator } from './authn/authenticator';
import { BootstrapTokenAuthenticator } from './authn/bootstrap-tokens';
import { SecretTokenAuthenticator } from './authn/secret-tokens';
import { ServiceAccountKeys } from './authn/service-account-keys';
import { ServiceAccountTokenAuthenticator } from './authn/service-account-tokens';
import { StaticTokenAuthenticator } from './authn/static-tokens';
import { AUTHORIZER } from './authz/attributes';
import { GraphFeed } from './authz/node/graph-feed';
import { NodeAuthorizer } from './authz/node/node-authorizer';
import { NodeGraph } from './authz/node/node-graph';
import { RbacAuthorizer } from './authz/rbac-authorizer';
import { TeamAuthorizer } from './authz/team-authorizer';
import { UnionAuthorizer } from './authz/union-authorizer';

/** Authentication and authorization. */
@Module({
  providers: [
    Authenticator,
    BootstrapTokenAuthenticator,
    SecretTokenAuthenticator,
    ServiceAccountKeys,
    ServiceAccountTokenAuthenticator,
    StaticTokenAuthenticator,
    GraphFeed,
    NodeAuthorizer,
    NodeGraph,
    RbacAuthorizer,
    TeamAuthorizer,
    { provide: AUTHORIZER, useClass: UnionAuthorizer },
  ],
  exports: [Authenticator, ServiceAccountKeys, ServiceAccountTokenAuthenticator, AUTHORIZER, RbacAuthorizer],
})
export class AuthModule {}
