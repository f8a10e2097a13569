import {
  type DynamicModule,
  Inject,
  Module,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
} from '@nestjs/common';
import { CacheFeed } from '../../core/cache/cache-feed';
import { ResourcesModule } from '../../core/resources/resources.module';
import { type EncryptionAtRest } from '.';

const ENCRYPTION = Symbol('EncryptionAtRest');

/** Follows changes of the encryption configuration. */
@Module({})
export class EncryptionModule implements OnApplicationBootstrap, OnApplicationShutdown {
  constructor(
    @Inject(ENCRYPTION) private readonly encryption: EncryptionAtRest | undefined,
    @Inject(CacheFeed) private readonly feed: CacheFeed,
  ) {}

  /** @param encryption undefined if objects are stored as they are */
  static with(encryption: EncryptionAtRest | undefined): DynamicModule {
    const providers = [{ provide: ENCRYPTION, useFactory: () => encryption }];
    return { module: EncryptionModule, imports: [ResourcesModule], providers };
  }

  onApplicationBootstrap(): void {
    this.encryption?.watch(() => this.feed.retryUnreadable());
  }

  onApplicationShutdown(): void {
    this.encryption?.stop();
  }
}
