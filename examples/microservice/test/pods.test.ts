import { EventEmitter, once } from 'node:events';
import { test } from 'node:test';
import { NestFactory } from '@nestjs/core';
import { Transport } from '@nestjs/microservices';
import { natsOptions } from '@nestor/microservices';
import { Cluster } from '@nestor/testing';
import { pods, PodsModule } from '../src/pods';

// Machines in CI can be slow.
const timeout = 120_000;

test('prints a pod that exists, and later its deletion', { timeout }, async (context) => {
  // Emits each line that the service prints, without its revision and phase.
  const printed = new EventEmitter();
  context.mock.method(console, 'log', (line: string) => printed.emit(line.split(' ').slice(1, 3).join(' ')));

  const cluster = await Cluster.start({ timeoutMs: timeout });
  const options = await natsOptions({ subjects: [pods], kubeconfig: cluster.kubeconfig });
  const app = await NestFactory.createMicroservice(PodsModule, { transport: Transport.NATS, options, logger: false });
  context.after(async () => {
    await app.close();
    await cluster.stop();
  });

  const spec = { containers: [{ name: 'web', image: 'nginx' }] };
  await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec });
  await Promise.all([once(printed, 'ADDED default/web'), app.listen()]);
  await Promise.all([once(printed, 'DELETED default/web'), cluster.delete('pod/web')]);
});
