import { NestFactory } from '@nestjs/core';
import { type DnsConfig, type DnsDependencies, type RunningDns } from './src/config';
import { DnsModule } from './src/dns.module';
import { Resolver } from './src/resolver';

export { type DnsConfig, type RunningDns } from './src/config';
export { dnsConfig, publishDns } from './src/from-settings';

/** Starts the name server; resolves once it listens, rejects if an address is taken. */
export async function createDns(config: DnsConfig, dependencies: DnsDependencies): Promise<RunningDns> {
  const context = await NestFactory.createApplicationContext(DnsModule.with(config, dependencies), {
    logger: false,
    abortOnError: false,
  });
  return { name: 'dns', addresses: context.get(Resolver).ownAddresses, stop: () => context.close() };
}
