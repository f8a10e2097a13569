import {
  type DynamicModule,
  Inject,
  Module,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
} from '@nestjs/common';
import { CacheFeed } from '../../core/cache/cache-feed';
import { type EncryptionAtRest } from '.';

const ENCRYPTION = Symbol('EncryptionAtRest');

/** Follows changes of the encryption configuration. */
@Module({})
export class EncryptionModule implements OnApplicationBootstrap, OnApplicationShutdown {
  constructor(
    @Inject(ENCRYPTION) private readonly encryption: EncryptionAtRest,
    private readonly feed: CacheFeed,
  ) {}

  static with(encryption: EncryptionAtRest): DynamicModule {
    return { module: EncryptionModule, providers: [{ provide: ENCRYPTION, useValue: encryption }] };
  }

  onApplicationBootstrap(): void {
    this.encryption.watch(() => this.feed.retryUnreadable());
  }

  onApplicationShutdown(): void {
    this.encryption.stop();
  }
}
