import { NestFactory } from '@nestjs/core';
import { Transport } from '@nestjs/microservices';
import { natsOptions } from '@nestor/microservices';
import { pods, PodsModule } from './pods';

async function main(): Promise<void> {
  const options = await natsOptions({ subjects: [pods] });
  const app = await NestFactory.createMicroservice(PodsModule, { transport: Transport.NATS, options });
  await app.enableShutdownHooks().listen();
}

main().catch((error: Error) => {
  console.error(error.message);
  process.exit(1);
});
