/**
 * The bus as a transport of `@nestjs/microservices`. It is a separate library, so that only applications that serve requests load that
 * package.
 *
 * ```ts
 * const app = await NestFactory.createMicroservice(AppModule, { strategy: new BusServer(bus, 'my-queue') });
 * ```
 */
export { BusServer, RethrowFilter } from './src/bus-server';
