import { Controller, Module } from '@nestjs/common';
import { operations, type RetentionReport, type SettingsChange } from '#servers-api/operations';
import { Operation } from '../../machine/api/operation';
import { SettingsService } from './settings.service';

/** The server's half of `nestor server config`. */
@Controller()
class SettingsController {
  constructor(private readonly settings: SettingsService) {}

  @Operation(operations.settings.changing)
  changing(): boolean {
    return this.settings.isChanging();
  }

  @Operation(operations.settings.retentions)
  retentions(): Promise<RetentionReport> {
    return this.settings.reportRetentions();
  }

  @Operation(operations.settings.check)
  check(change: SettingsChange): Promise<void> {
    return this.settings.check(change);
  }

  @Operation(operations.settings.apply)
  async apply(change: SettingsChange): Promise<boolean> {
    await this.settings.apply(change);
    return this.settings.pendingKeys().length > 0;
  }

  @Operation(operations.settings.undo)
  async undo({ except = [] }: { readonly except?: readonly string[] }): Promise<boolean> {
    await this.settings.undo(except);
    return this.settings.pendingKeys().length > 0;
  }

  @Operation(operations.settings.commit)
  commit(): Promise<void> {
    return this.settings.commit();
  }
}

@Module({ controllers: [SettingsController], providers: [SettingsService], exports: [SettingsService] })
export class SettingsModule {}
