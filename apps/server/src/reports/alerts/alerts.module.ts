import { Controller, Module } from '@nestjs/common';
import { operations, type PeerState } from '#servers-api/operations';
import { Operation } from '../../machine/api/operation';
import { AlertPeers } from './alert-peers';
import { AlertsService } from './alerts.service';

@Controller()
class AlertsController {
  constructor(private readonly peers: AlertPeers) {}

  @Operation(operations.alerts.exchange)
  exchange(caller: PeerState): Promise<PeerState> {
    return this.peers.respond(caller);
  }
}

@Module({ controllers: [AlertsController], providers: [AlertPeers, AlertsService], exports: [AlertsService] })
export class AlertsModule {}
