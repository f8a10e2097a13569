import { type DynamicModule, Global, Module } from '@nestjs/common';
import { type Bus } from '#bus';
import { Supervisor } from '#controller';
import { type Clock } from '#machinery';
import { type KeyValueStore } from '#store';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../config';
import { GatewayStatus } from './gateway-status';

// Injection tokens for providers whose type is an interface.
export const CONFIG = Symbol('GatewayConfig');
export const STORE = Symbol('KeyValueStore');
export const BUS = Symbol('Bus');
export const LOGGER = Symbol('Logger');
export const CLOCK = Symbol('Clock');
export const RANDOM = Symbol('random');
/** The gateway's own `ObjectClient` with all permissions. */
export const CLIENT = Symbol('ObjectClient');

export interface Core {
  readonly config: GatewayConfig;
  readonly store: KeyValueStore;
  readonly bus: Bus;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly random: () => number;
}

/** What the caller of `createGateway` provides, for all modules. */
@Global()
@Module({})
export class CoreModule {
  static forRoot({ config, store, bus, logger, clock, random }: Core): DynamicModule {
    const providers = [
      { provide: CONFIG, useValue: config },
      { provide: STORE, useValue: store },
      { provide: BUS, useValue: bus },
      { provide: LOGGER, useValue: logger },
      { provide: CLOCK, useValue: clock },
      { provide: RANDOM, useValue: random },
      { provide: Supervisor, useValue: new Supervisor({ clock, random, logger }) },
      GatewayStatus,
    ];
    return { module: CoreModule, providers, exports: providers };
  }
}
