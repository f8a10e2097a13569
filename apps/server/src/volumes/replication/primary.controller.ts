import { Readable } from 'node:stream';
import { Controller } from '@nestjs/common';
import {
  type MeasureRequest,
  type OfferList,
  type OffersRequest,
  operations,
  type SendRequest,
} from '#servers-api/operations';
import { replicated } from '#volumes/replicated';
import { CallerSignal, Operation } from '../../machine/api/operation';
import { ReplicationBandwidth } from './bandwidth';
import { PoolService } from './pool.service';
import { sendSnapshot } from '../pool/btrfs';
import { VolumeSeeder } from './seeder';

/** Serves snapshots to standbys. They ask, so that each takes streams only from the server that it knows as the primary. */
@Controller()
export class PrimaryController {
  constructor(
    private readonly pool: PoolService,
    private readonly bandwidth: ReplicationBandwidth,
    private readonly seeder: VolumeSeeder,
  ) {}

  @Operation(operations.volumes.measure)
  measure({ localVolume }: MeasureRequest): Promise<number> {
    return this.seeder.measure(localVolume);
  }

  @Operation(operations.volumes.offers)
  async offers({ pass }: OffersRequest, @CallerSignal() signal: AbortSignal): Promise<OfferList> {
    await this.pool.passes.after(pass, replicated.intervalMs + 1_000, signal);
    return { pass: this.pool.passes.count, offers: this.pool.require().copies.offers };
  }

  @Operation(operations.volumes.send)
  async send({ standby, offer, index, has }: SendRequest, @CallerSignal() signal: AbortSignal): Promise<Readable> {
    const { copies, disk } = this.pool.require();
    const { name, snapshot } = offer.volumes[index]!;
    const base = (await copies.pin(standby, offer, has)).get(name);
    const chunks = sendSnapshot(disk.path(name, snapshot), base && disk.path(name, base), signal);
    return Readable.from(base === undefined ? this.bandwidth.limit(chunks, signal) : chunks, { objectMode: false });
  }
}
