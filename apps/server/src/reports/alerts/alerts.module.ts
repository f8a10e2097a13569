import { Body, Controller, Module } from '@nestjs/common';
import { Operation } from '../../machine/api/operation';
import { AlertPeers, type PeerState } from './alert-peers';
import { AlertsService } from './alerts.service';

@Controller('alerts')
class AlertsController {
  constructor(private readonly peers: AlertPeers) {}

  @Operation('exchange')
  exchange(@Body() caller: PeerState): Promise<PeerState> {
    return this.peers.respond(caller);
  }
}

@Module({ controllers: [AlertsController], providers: [AlertPeers, AlertsService], exports: [AlertsService] })
export class AlertsModule {}
