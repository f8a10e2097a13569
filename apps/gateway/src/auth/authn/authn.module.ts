import { Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { resources } from '#api';
import { type Clock } from '#machinery';
import { createLegacyTokenReader, createTokenVerifier } from '#pki';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../../config';
import { CLOCK, CONFIG, LOGGER } from '../../core/core.module';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { MetricsModule } from '../../core/metrics/metrics.module';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { Authenticator, type TokenAuthenticator } from './authenticator';
import { BootstrapTokenAuthenticator } from './bootstrap-tokens';
import type * as jwt from './jwt';
import { SecretTokenAuthenticator } from './secret-tokens';
import { ServiceAccountTokenAuthenticator } from './service-account-tokens';
import { StaticTokenAuthenticator } from './static-tokens';

/** Undefined if tokens of other issuers are not accepted. */
const JWT_AUTHENTICATION = Symbol('JwtAuthentication');

@Module({
  imports: [MetricsModule, ResourcesModule],
  providers: [
    {
      provide: JWT_AUTHENTICATION,
      inject: [CONFIG, CLOCK, LOGGER],
      useFactory: async (config: GatewayConfig, clock: Clock, logger: Logger) =>
        config.oidc === undefined && config.authenticationConfigPath === undefined
          ? undefined
          : loadJwt().JwtAuthentication.start(config, clock, logger),
    },
    {
      provide: ServiceAccountTokenAuthenticator,
      inject: [CONFIG, CLOCK, ResourceTable],
      useFactory: ({ serviceAccounts }: GatewayConfig, clock: Clock, table: ResourceTable) =>
        new ServiceAccountTokenAuthenticator(
          createTokenVerifier({ issuer: serviceAccounts.issuer, keyPems: keysOf(serviceAccounts), clock }),
          serviceAccounts.audiences,
          {
            serviceAccounts: table.require(resources.serviceAccounts).cache,
            pods: table.require(resources.pods).cache,
            secrets: table.require(resources.secrets).cache,
          },
          () => clock.now(),
        ),
    },
    {
      provide: Authenticator,
      inject: [
        CONFIG,
        CLOCK,
        ResourceTable,
        GatewayMetrics,
        ServiceAccountTokenAuthenticator,
        { token: JWT_AUTHENTICATION, optional: true },
      ],
      useFactory: (
        config: GatewayConfig,
        clock: Clock,
        table: ResourceTable,
        metrics: GatewayMetrics,
        serviceAccountTokens: ServiceAccountTokenAuthenticator,
        issuers: jwt.JwtAuthentication | undefined,
      ) => {
        const secrets = table.require(resources.secrets).cache;
        const authenticators: TokenAuthenticator[] = [
          new StaticTokenAuthenticator(config.tokens ?? []),
          new BootstrapTokenAuthenticator(secrets, () => clock.now()),
          serviceAccountTokens,
          new SecretTokenAuthenticator(createLegacyTokenReader(keysOf(config.serviceAccounts)), {
            serviceAccounts: table.require(resources.serviceAccounts).cache,
            secrets,
          }),
        ];
        if (issuers !== undefined) authenticators.push(issuers);
        return new Authenticator(
          authenticators,
          (validTo) => metrics.certificateUsed(validTo),
          (path) => issuers?.allowsAnonymous(path) ?? true,
        );
      },
    },
  ],
  exports: [Authenticator, ServiceAccountTokenAuthenticator],
})
export class AuthenticationModule implements OnApplicationShutdown {
  constructor(@Inject(JWT_AUTHENTICATION) private readonly issuers: jwt.JwtAuthentication | undefined) {}

  async onApplicationShutdown(): Promise<void> {
    await this.issuers?.stop();
  }
}

/** The keys whose tokens are accepted. */
function keysOf({ keyPem, verificationKeyPems = [] }: GatewayConfig['serviceAccounts']): readonly string[] {
  return [keyPem, ...verificationKeyPems];
}

/** Loads OpenID Connect and the expression language only if they are configured. */
function loadJwt(): typeof jwt {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./jwt') as typeof jwt;
}
