import { Controller, Module } from '@nestjs/common';
import { EventPattern, MessagePattern, type MicroserviceOptions, Payload } from '@nestjs/microservices';
import { NestFactory } from '@nestjs/core';
import { type Bus } from '#bus';
import { BusServer } from '#bus/nest';

const events: unknown[] = [];

@Controller()
class Arithmetic {
  @MessagePattern('arithmetic.add')
  add(@Payload() [a, b]: number[]): number {
    return (a ?? 0) + (b ?? 0);
  }

  @MessagePattern('arithmetic.fail')
  fail(): never {
    throw new Error('does not add up');
  }

  @MessagePattern('arithmetic.nothing')
  nothing(): void {}

  @EventPattern('arithmetic.note')
  note(@Payload() note: unknown): void {
    events.push(note);
  }
}

@Module({ controllers: [Arithmetic] })
class Arithmetics {}

/** Tests of Nest's decorators on a bus. The spec of each implementation runs them. */
export function nestAdaptersContract(open: () => Promise<Bus>): void {
  it('responds to @MessagePattern, delivers @EventPattern, and reports errors to the caller', async () => {
    const bus = await open();
    const service = await NestFactory.createMicroservice<MicroserviceOptions>(Arithmetics, {
      strategy: new BusServer(bus, 'arithmetic'),
      logger: false,
      abortOnError: false,
    });
    await service.listen();
    await bus.flush();
    const send = (subject: string, data: object) => bus.request(subject, data, { deadlineMs: 2000 });
    try {
      expect(await send('arithmetic.add', [1, 2])).toBe(3);
      expect(await send('arithmetic.nothing', {})).toBeNull();
      await expect(send('arithmetic.fail', {})).rejects.toMatchObject({ code: 'remote' });
      await expect(send('arithmetic.unknown', {})).rejects.toMatchObject({
        code: 'no-responders',
      });
      events.length = 0;
      bus.publish('arithmetic.note', { text: 'hello' });
      for (let turn = 0; events.length === 0 && turn < 1000; turn++) await new Promise((done) => setTimeout(done, 1));
      expect(events).toEqual([{ text: 'hello' }]);
    } finally {
      await service.close();
      await bus.close();
    }
  });
}
