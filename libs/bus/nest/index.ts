/**
 * The bus as a transport of `@nestjs/microservices`. It is a separate library, so that only applications that answer requests load that
 * package.
 *
 * ```ts
 * const app = await NestFactory.createMicroservice(AppModule, { strategy: new BusServer(bus, 'my-queue') });
 * const answer = await lastValueFrom(new BusClientProxy(bus, 2000).send('subject', data));
 * ```
 */
export { BusClientProxy } from './src/bus-client-proxy';
export { BusServer, RethrowFilter } from './src/bus-server';
