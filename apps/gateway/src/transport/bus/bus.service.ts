import {
  type BeforeApplicationShutdown,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
  type OnModuleInit,
} from '@nestjs/common';
import { type Bus } from '#bus';
import { type Clock } from '#machinery';
import { drainMs } from '../server/server.service';
import { type RunningBusServer, serveBus } from './bus-adapter';
import { type BusRequestOptions } from './request-context';

/** Answers the API requests of other components. */
export class BusService implements OnApplicationBootstrap, BeforeApplicationShutdown {
  private server: RunningBusServer | undefined;

  constructor(
    private readonly bus: Bus,
    private readonly options: BusRequestOptions,
    private readonly clock: Clock,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    this.server = await serveBus(this.bus, this.options);
  }

  async beforeApplicationShutdown(): Promise<void> {
    await this.server?.drain(this.clock, drainMs);
  }
}

/** Answers the API requests of the gateway's own client. Starts before all parts of the gateway that use the client, and stops after them. */
export class LoopbackService implements OnModuleInit, OnApplicationShutdown {
  private server: RunningBusServer | undefined;

  constructor(
    private readonly bus: Bus,
    private readonly options: BusRequestOptions,
    private readonly clock: Clock,
  ) {}

  async onModuleInit(): Promise<void> {
    this.server = await serveBus(this.bus, this.options);
  }

  async onApplicationShutdown(): Promise<void> {
    await this.server?.drain(this.clock, drainMs);
  }
}
