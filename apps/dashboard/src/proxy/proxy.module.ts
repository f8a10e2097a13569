import { Module } from '@nestjs/common';
import { ProxyController } from './proxy.controller';
import { UpgradesService } from './upgrades.service';

/** Forwards the requests and WebSockets of browsers to the API server. */
@Module({ controllers: [ProxyController], providers: [UpgradesService] })
export class ProxyModule {}
