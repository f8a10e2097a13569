import { Readable } from 'node:stream';
import { Body, Controller } from '@nestjs/common';
import { type Offer, replicated, type SnapshotLists } from '#volumes/replicated';
import { CallerSignal, Operation } from '../../machine/api/operation';
import { ReplicationBandwidth } from './bandwidth';
import { PoolService } from './pool.service';
import { sendSnapshot } from '../pool/btrfs';
import { VolumeSeeder } from './seeder';

export interface OfferList {
  /** For the next request. */
  readonly pass: number;
  readonly offers: readonly Offer[];
}

export interface SendRequest {
  readonly standby: string;
  readonly offer: Offer;
  /** Which volume of the offer. */
  readonly index: number;
  /** The snapshots on which the standby can apply an increment. */
  readonly has: SnapshotLists;
}

/** Serves snapshots to standbys. They ask, so that each takes streams only from the server that it knows as the primary. */
@Controller('volumes')
export class PrimaryController {
  constructor(
    private readonly pool: PoolService,
    private readonly bandwidth: ReplicationBandwidth,
    private readonly seeder: VolumeSeeder,
  ) {}

  @Operation('measure')
  measure(@Body('localVolume') localVolume: string): Promise<number> {
    return this.seeder.measure(localVolume);
  }

  /** Waits for a pass after the given one. */
  @Operation('offers')
  async offers(@Body('pass') seen: number, @CallerSignal() signal: AbortSignal): Promise<OfferList> {
    await this.pool.passes.after(seen, replicated.intervalMs + 1_000, signal);
    return { pass: this.pool.passes.count, offers: this.pool.require().copies.offers };
  }

  @Operation('send')
  async send(
    @Body() { standby, offer, index, has }: SendRequest,
    @CallerSignal() signal: AbortSignal,
  ): Promise<Readable> {
    const { copies, disk } = this.pool.require();
    const { name, snapshot } = offer.volumes[index]!;
    const base = (await copies.pin(standby, offer, has)).get(name);
    const chunks = sendSnapshot(disk.path(name, snapshot), base && disk.path(name, base), signal);
    return Readable.from(base === undefined ? this.bandwidth.limit(chunks, signal) : chunks, { objectMode: false });
  }
}
