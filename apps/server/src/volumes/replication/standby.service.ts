import { mkdir } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { errorMessage, getOrCreate, Semaphore, systemClock } from '#machinery';
import { operations, type SendRequest } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { type CopyStatus, type Offer, parseSnapshot, replicated, reservedBytes } from '#volumes/replicated';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { ServerList } from '../../machine/server-list';
import { askServer, NoResponseError, streamFromServer } from '../../machine/supervisor-client';
import { PoolHousekeeper } from './housekeeper';
import { PoolService } from './pool.service';
import { BtrfsError, receiveSnapshot } from '../pool/btrfs';
import { VolumeEventCounter } from './event-counter';

/** A server whose volumes this one follows. */
interface Primary {
  readonly name: string;
  offers: readonly Offer[];
  /** Monotonic times: of its last response, and of the last one that had a new pass. */
  heardAt: number;
  advancedAt: number;
  isFailing: boolean;
  /** Ends the transfers from a server that no longer responds. */
  transfers: AbortController;
}

/** Why a volume is behind, since its last complete transfer. */
interface Failure {
  message: string;
  /** The attempts that have failed, for any volume of the group. */
  count: number;
  /** Those attempts in which this volume's own stream has failed for a reason that the other kind of stream may avoid. */
  badStreams: number;
  /** Monotonic. */
  retryAt: number;
  readonly circumstances: string;
}

const RETRY_MS = 1_000;
const CUT_OFF_MS = 2 * replicated.intervalMs;
/** `btrfs send` is silent while it compares two snapshots. */
const SILENCE_MS = 600_000;
const PARALLEL_INCREMENTS = 8;
const MAX_RETRY_MS = 60_000;
/** Increments are tried so often before each attempt at a full copy. Either kind can fail for ever while the other would work. */
const INCREMENT_ATTEMPTS = 3;

/** Fetches the snapshots of the volumes whose standby this server is. */
@Injectable()
export class StandbyService implements OnApplicationBootstrap {
  /** Ticks after each pass, and whenever the result of `describe` may have changed. */
  readonly changes = new VolumeEventCounter();
  private readonly primaries = new Map<string, Primary>();
  private readonly failures = new Map<string, Failure>();
  /** Volumes with a transfer that runs or waits. */
  private readonly busy = new Set<string>();
  private readonly tasks = new Set<Promise<void>>();
  /** Full copies have their own queue, so that they hold up no increment. */
  private readonly slots = { increments: new Semaphore(PARALLEL_INCREMENTS), fullCopies: new Semaphore(2) };

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly pool: PoolService,
    private readonly housekeeper: PoolHousekeeper,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  onApplicationBootstrap(): void {
    const running = this.pool.passes.each(this.lifetime.signal, () => {
      for (const name of this.wantedPrimaries()) if (!this.primaries.has(name)) this.start(this.poll(name));
      for (const [name, { circumstances }] of this.failures)
        if (circumstances !== this.circumstancesOf(name)) this.failures.delete(name);
      for (const primary of this.primaries.values()) this.fetchOffers(primary);
      this.changes.tick();
    });
    this.lifetime.track(running.finally(() => Promise.all(this.tasks)));
  }

  /** Adds what only the connection to the primary tells. */
  describe(volume: string, status: CopyStatus): CopyStatus {
    const primary = this.primaries.get(this.primaryOf(volume) ?? '');
    if (primary === undefined) return status;
    const now = systemClock.monotonic();
    const { snapshot, asOf = '' } = status;
    const isLatest = primary.offers.some(({ volumes }) =>
      volumes.some((one) => one.name === volume && one.snapshot === snapshot),
    );
    const isIdle = isLatest && Date.parse(asOf) - parseSnapshot(snapshot!).time > CUT_OFF_MS;
    const error = status.error ?? (this.failures.get(volume)?.message || undefined);
    if (isIdle && !primary.isFailing && now - primary.advancedAt < CUT_OFF_MS && status.readyFor === undefined)
      return { ...status, error, isCurrent: true, asOf: undefined };
    return { ...status, error, isCutOff: primary.isFailing && now - primary.heardAt >= CUT_OFF_MS };
  }

  private start(task: Promise<void>): void {
    this.tasks.add(task);
    void task.finally(() => this.tasks.delete(task));
  }

  /** Undefined unless this server is a standby of the volume. */
  private primaryOf(volume: string): string | undefined {
    const spec = this.pool.open?.copies.specs.get(volume);
    return spec?.standbys.includes(this.local.self.name) && !spec.isDeleted ? spec.primary : undefined;
  }

  /** A retired node asks the primary too, until it has given up its copy. */
  private wantedPrimaries(): Set<string> {
    const { copies } = this.pool.open ?? {};
    const primaries = [...(copies?.specs ?? [])].flatMap(([volume, { primary, retired }]) =>
      retired.includes(this.local.self.name) ? primary : (this.primaryOf(volume) ?? []),
    );
    return new Set(primaries);
  }

  private addressOf(name: string): string {
    const server = this.servers.current().find((one) => one.name === name);
    if (server === undefined) throw new Error(`${name} is no server`);
    return server.address;
  }

  private async poll(name: string): Promise<void> {
    const { signal } = this.lifetime;
    const heardAt = systemClock.monotonic();
    const primary: Primary = {
      name,
      offers: [],
      heardAt,
      advancedAt: 0,
      isFailing: false,
      transfers: new AbortController(),
    };
    const latest = (offers: readonly Offer[]): number => Math.max(...offers.map(({ asOf }) => asOf));
    this.primaries.set(name, primary);
    let pass = -1;
    while (!signal.aborted && this.wantedPrimaries().has(name)) {
      try {
        const list = await askServer(
          this.local.directory,
          this.addressOf(name),
          operations.volumes.offers,
          { pass },
          { signal },
        );
        primary.heardAt = systemClock.monotonic();
        if (latest(list.offers) !== latest(primary.offers)) primary.advancedAt = primary.heardAt;
        Object.assign(primary, { offers: list.offers, isFailing: false });
        pass = list.pass;
        this.fetchOffers(primary);
        await this.pool
          .require()
          .copies.retireCopies(name, list.offers)
          .catch((err: unknown) => this.logger.warn({ err }, 'cannot give up a copy that is no longer needed'));
      } catch (error) {
        // The status says that this standby is cut off.
        Object.assign(primary, { offers: [], isFailing: true });
        pass = -1;
        if (systemClock.monotonic() - primary.heardAt > 3 * CUT_OFF_MS) {
          primary.transfers.abort(error);
          primary.transfers = new AbortController();
        }
        await this.lifetime.pause(RETRY_MS);
      }
      this.changes.tick();
    }
    primary.transfers.abort(new Error(`${name} is no longer followed`));
    this.primaries.delete(name);
  }

  private fetchOffers(primary: Primary): void {
    const { copies } = this.pool.require();
    const mustWait = (name: string): boolean =>
      this.busy.has(name) || (this.failures.get(name)?.retryAt ?? 0) > systemClock.monotonic();
    for (const offer of primary.offers) {
      const names = namesIn(offer);
      if (!names.some(mustWait) && copies.follows(primary.name, offer)) this.start(this.follow(primary, names));
    }
  }

  /** Fetches the latest offer for these volumes, until there is no later one. */
  private async follow(primary: Primary, names: readonly string[]): Promise<void> {
    const latest = (): Offer | undefined => primary.offers.find((offer) => namesIn(offer).join() === names.join());
    for (const name of names) this.busy.add(name);
    try {
      let done: Offer | undefined;
      while (latest() !== done) {
        const isFull = names.some((name) => this.basesOf(name).length === 0);
        await this.slots[isFull ? 'fullCopies' : 'increments'].run(async () => {
          // A later offer may have arrived during the wait for a slot.
          done = latest();
          if (done !== undefined) await this.fetch(primary, done);
        });
        for (const name of names) this.failures.delete(name);
        this.changes.tick();
      }
    } catch (error) {
      // A transfer that was ended on purpose must not delay the one from the next primary.
      for (const name of names.filter((one) => this.primaryOf(one) === primary.name)) {
        const failure = this.failureOf(name);
        failure.message = `copying from ${primary.name} fails: ${errorMessage(error)}`;
        failure.retryAt = systemClock.monotonic() + Math.min(MAX_RETRY_MS, RETRY_MS * 2 ** failure.count);
        failure.count++;
      }
    } finally {
      for (const name of names) this.busy.delete(name);
    }
  }

  private failureOf(volume: string): Failure {
    const empty = { message: '', count: 0, badStreams: 0, retryAt: 0, circumstances: this.circumstancesOf(volume) };
    return getOrCreate(this.failures, volume, () => empty);
  }

  /** When these change, earlier failures say nothing about the next attempt. */
  private circumstancesOf(volume: string): string {
    const spec = this.pool.open?.copies.specs.get(volume);
    return JSON.stringify([this.primaryOf(volume), spec?.generation, spec?.bytes]);
  }

  /** Empty when a full copy is due. The copy here stays until that has arrived. */
  private basesOf(volume: string): readonly string[] {
    const badStreams = this.failures.get(volume)?.badStreams ?? 0;
    const needsFullCopy = badStreams % (INCREMENT_ATTEMPTS + 1) === INCREMENT_ATTEMPTS;
    return needsFullCopy ? [] : this.pool.require().copies.basesOf(volume);
  }

  private async fetch(primary: Primary, offer: Offer): Promise<void> {
    const { copies } = this.pool.require();
    if (!copies.follows(primary.name, offer)) return;
    const has = Object.fromEntries(offer.volumes.map(({ name }) => [name, this.basesOf(name)]));
    const paths = offer.volumes.flatMap(({ name, snapshot }) =>
      [snapshot, ...has[name]!].map((one) => `${name}/${one}`),
    );
    await copies.using(paths, async () => {
      for (const [index, { name, snapshot }] of offer.volumes.entries()) {
        if (copies.records[name]?.current === snapshot) continue;
        if (copies.records[name] === undefined) await copies.register(name);
        await this.receive(primary, { standby: copies.node, offer, index, has });
      }
      await copies.accept(primary.name, offer, has);
    });
    await copies.copyNamed(primary.name, offer, (single, bases) => {
      const { name } = single.volumes[0]!;
      const usable = this.basesOf(name).length === 0 ? { [name]: [] } : bases;
      return this.receive(primary, { standby: copies.node, offer: single, index: 0, has: usable });
    });
  }

  /** Receives one snapshot. After a failure, it prepares for an attempt that has a better chance. */
  private async receive(primary: Primary, request: SendRequest): Promise<void> {
    const pool = this.pool.require();
    const { copies, disk } = pool;
    const { signal } = primary.transfers;
    const { name, snapshot } = request.offer.volumes[request.index]!;
    const maxBytes = reservedBytes(copies.specs.get(name)!);
    await mkdir(disk.path(name), { recursive: true });
    await disk.remove([`${name}/${snapshot}`]);
    try {
      const address = this.addressOf(primary.name);
      const options = { signal, timeoutMs: SILENCE_MS };
      const stream = await streamFromServer(this.local.directory, address, operations.volumes.send, request, options);
      // A full copy inherits no quota. The stream's length is no measure, because it has compressed and cloned ranges as plain data.
      const chunks = whenLongerThan(stream, maxBytes, () => disk.limit(name, snapshot, maxBytes));
      await receiveSnapshot(Readable.from(chunks), disk.path(name), signal).finally(() => stream.destroy());
      await disk.sync();
    } catch (error) {
      const isPoolFull = error instanceof BtrfsError && error.isOutOfSpace;
      const isIncrement = request.has[name]!.length > 0;
      // A full copy would need more space than an increment, and a connection for longer.
      const shouldRepeat = isIncrement && (isPoolFull || signal.aborted || error instanceof NoResponseError);
      if (!shouldRepeat) this.failureOf(name).badStreams++;
      if (isPoolFull) await this.housekeeper.makeRoomForTransfer(pool, name);
      throw error;
    }
  }
}

function namesIn({ volumes }: Offer): string[] {
  return volumes.map(({ name }) => name);
}

/** Passes the chunks on, and calls `act` once when more than `maxBytes` have passed. */
async function* whenLongerThan(
  chunks: AsyncIterable<Buffer>,
  maxBytes: number,
  act: () => Promise<void>,
): AsyncGenerator<Buffer> {
  let total = 0;
  for await (const chunk of chunks) {
    if (total <= maxBytes && total + chunk.length > maxBytes) await act();
    total += chunk.length;
    yield chunk;
  }
}
