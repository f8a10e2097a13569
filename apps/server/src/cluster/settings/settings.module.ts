import { Body, Controller, Module } from '@nestjs/common';
import { Operation } from '../../machine/api/operation';
import { type SettingsChange, SettingsService } from './settings.service';

/** The server's half of `nestor server config`. `ConfiguredCluster` describes the responses. */
@Controller('settings')
class SettingsController {
  constructor(private readonly settings: SettingsService) {}

  @Operation('changing')
  changing(): boolean {
    return this.settings.isChanging();
  }

  @Operation('check')
  check(@Body() change: SettingsChange): Promise<void> {
    return this.settings.check(change);
  }

  @Operation('apply')
  async apply(@Body() change: SettingsChange): Promise<boolean> {
    await this.settings.apply(change);
    return this.settings.pendingKeys().length > 0;
  }

  @Operation('undo')
  async undo(): Promise<boolean> {
    await this.settings.undo();
    return this.settings.pendingKeys().length > 0;
  }

  @Operation('commit')
  commit(): Promise<void> {
    return this.settings.commit();
  }
}

@Module({ controllers: [SettingsController], providers: [SettingsService], exports: [SettingsService] })
export class SettingsModule {}
