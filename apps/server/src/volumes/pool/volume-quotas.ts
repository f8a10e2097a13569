import { readFileSync } from 'node:fs';
import { Semaphore, systemClock } from '#machinery';
import { measureDirectory, tryProgram } from '#host';
import { type Inventory, LIVE, replicated, reservedBytes, type Subvolume } from '#volumes/replicated';

/** A subvolume with its quota group. */
export interface MeasuredSubvolume extends Subvolume {
  readonly id: string;
  /** What btrfs charges to the quota. */
  readonly usedBytes: number;
  /** What no other subvolume shares. */
  readonly exclusiveBytes: number;
  readonly limitBytes: number | undefined;
}

interface QuotaDisk {
  readonly root: string;
  readonly inventory: Inventory<MeasuredSubvolume>;
  path(...parts: string[]): string;
  limit(volume: string, name: string, limitBytes: number | 'none'): Promise<void>;
  readQuotas(): Promise<Map<string, number[]>>;
}

/** The accounts of one writable subvolume. */
interface Account {
  readonly id: string;
  /** The size of the claim. Zero allows no write. */
  bytes: number;
  isMounted: boolean;
  /** What btrfs charges beyond the files. */
  wasteBytes: number;
  /** As last measured. */
  fileBytes: number;
  /** The quota that was last set, and the size for which it was. */
  applied?: { readonly limitBytes: number; readonly bytes: number };
  /** The state at the start of the last measurement. */
  measured?: { readonly charge: number; readonly changedIn: number; readonly staleAt: number };
  /** Monotonic time. Infinite during a measurement. */
  notBefore: number;
}

/** The part of its size that a volume can waste, or exceed, between two measurements. */
const HEADROOM_SHARE = 0.2;
/** The metadata of a file counts as a part of it. */
const INODE_BYTES = 512;
/** A change of this part of the size is measured after one interval. */
const DRIFT_SHARE = 0.01;
/** Smaller changes are measured after this time. */
const REFRESH_MS = 30_000;
/** The pause after a measurement, as a multiple of the time for one walk through the files. */
const PAUSE_FACTOR = 8;
/** A slower walk has waited for a busy server. Pausing for that wait would let a pod use up its headroom. */
const WALK_MS_PER_INODE = 0.2;

/**
 * Enforces the size of writable volumes on their files. btrfs charges a whole extent until its last block is overwritten, so a database
 * costs up to twice its files. The quota is therefore the size, plus that waste as last measured, plus headroom. It has no headroom while
 * the files exceed the size, and never exceeds the reservation.
 */
export class VolumeQuotas {
  private readonly accounts = new Map<string, Account>();
  private readonly lock = new Semaphore(1);
  private readonly measurements = new Semaphore(4);
  /** Of the file system. Empty if it is unknown. */
  private uuid: string | undefined;

  constructor(private readonly disk: QuotaDisk) {}

  /** In terms of the claim: the size that is enforced, and how much of it is used. */
  describe(volume: string): { limitBytes?: number; usedBytes?: number } {
    const [account, live] = [this.accounts.get(volume), this.liveOf(volume)];
    if (account === undefined || live?.id !== account.id) return {};
    const limitBytes = account.applied?.bytes;
    if (account.measured === undefined) return { limitBytes };
    // A volume whose waste has used up the reservation is full too.
    const share = Math.ceil(live.usedBytes / reservedBytes({ bytes: 1 }));
    return { limitBytes, usedBytes: Math.max(live.usedBytes - account.wasteBytes, share) };
  }

  /** Does nothing unless the last `list` has shown the writable subvolume. Zero `bytes` allow no write. */
  async enforce(volume: string, bytes: number, isMounted: boolean): Promise<void> {
    const live = this.liveOf(volume);
    if (live === undefined) return;
    let account = this.accounts.get(volume);
    if (account?.id !== live.id) {
      // A restart or a failover must not stop the writes to a volume that has not been measured yet.
      const wasteBytes = Math.max(0, live.usedBytes - bytes);
      account = { id: live.id, bytes, isMounted, wasteBytes, fileBytes: 0, notBefore: 0 };
      this.accounts.set(volume, account);
    }
    Object.assign(account, { bytes, isMounted });
    await this.apply(volume, account, live.limitBytes !== account.applied?.limitBytes);
  }

  /** The volume has no quota during `work`. */
  whileUnlimited(volume: string, work: () => Promise<unknown>): Promise<void> {
    return this.lock.run(async () => {
      await this.disk.limit(volume, LIVE, 'none');
      await work().finally(() => this.disk.limit(volume, LIVE, this.accounts.get(volume)?.applied?.limitBytes ?? 1));
    });
  }

  /** Measures the volumes that have changed, and adapts their quotas. Call it several times a second, without waiting for it. */
  async adapt(): Promise<void> {
    const running = [...this.accounts].map(async ([volume, account]) => {
      const live = this.liveOf(volume);
      if (live?.id !== account.id) return void this.accounts.delete(volume);
      if (!this.isDue(account, live)) return;
      account.notBefore = Infinity;
      await this.measurements.run(() => this.measure(volume, account, live));
    });
    await Promise.all(running);
  }

  private liveOf(volume: string): MeasuredSubvolume | undefined {
    return this.disk.inventory.get(volume)?.get(LIVE);
  }

  private isDue(account: Account, live: MeasuredSubvolume): boolean {
    const { measured, bytes, applied, notBefore } = account;
    const now = systemClock.monotonic();
    if (now < notBefore || bytes === 0) return false;
    if (measured === undefined || (live.changedIn !== measured.changedIn && now > measured.staleAt)) return true;
    // btrfs keeps charging for overwritten blocks. They count as file data until the next measurement, so the volume could look full.
    const drift = Math.abs(live.usedBytes - account.fileBytes - account.wasteBytes);
    if (drift > bytes * DRIFT_SHARE && now - notBefore > replicated.intervalMs) return true;
    // The closer the volume is to its quota, the smaller is the change that matters.
    const step = Math.max(bytes * HEADROOM_SHARE, (applied?.limitBytes ?? 0) - measured.charge) / 4;
    return Math.abs(this.readCharge(account, live) - measured.charge) > step;
  }

  /** Includes writes that are not flushed yet, where the kernel tells that (since Linux 5.9). */
  private readCharge({ id, isMounted }: Account, live: MeasuredSubvolume): number {
    const read = (name: string): number =>
      Number(readFileSync(`/sys/fs/btrfs/${this.uuid}/qgroups/0_${id}/${name}`, 'latin1'));
    try {
      return isMounted ? read('referenced') + read('rsv_data') : live.usedBytes;
    } catch {
      return live.usedBytes;
    }
  }

  private async measure(volume: string, account: Account, live: MeasuredSubvolume): Promise<void> {
    const at = systemClock.monotonic();
    let inodes = 0;
    const measureFiles = async (): Promise<number> => {
      const { usedBytes = Infinity, inodesUsed = 0 } = (await measureDirectory(this.disk.path(volume, LIVE))) ?? {};
      inodes = usedBytes === Infinity ? Infinity : inodesUsed;
      return usedBytes + inodesUsed * INODE_BYTES;
    };
    let pauseMs = REFRESH_MS;
    try {
      this.uuid ??= (await tryProgram('findmnt', ['-no', 'UUID', '--target', this.disk.root])).stdout.trim();
      const measured = { charge: this.readCharge(account, live), changedIn: live.changedIn };
      const before = await measureFiles();
      const walkMs = systemClock.monotonic() - at;
      const [charge = 0] = (await this.disk.readQuotas()).get(account.id) ?? [];
      const after = await measureFiles();
      if (this.accounts.get(volume) !== account) return;
      // The pod writes meanwhile, so the waste is only known to be between two values.
      const [least, most] = [charge - Math.max(before, after), charge - Math.min(before, after)];
      account.wasteBytes = Math.max(0, least, Math.min(most, account.wasteBytes));
      account.fileBytes = charge - account.wasteBytes;
      account.measured = { ...measured, staleAt: at + (least === most ? REFRESH_MS : replicated.intervalMs) };
      await this.apply(volume, account, false);
      pauseMs = PAUSE_FACTOR * Math.min(walkMs, inodes * WALK_MS_PER_INODE);
    } finally {
      account.notBefore = systemClock.monotonic() + pauseMs;
    }
  }

  private apply(volume: string, account: Account, isForced: boolean): Promise<void> {
    return this.lock.run(async () => {
      const { bytes, wasteBytes, fileBytes, applied } = account;
      const headroom = fileBytes > bytes ? 0 : Math.ceil(bytes * HEADROOM_SHARE);
      const limitBytes = Math.max(1, Math.min(reservedBytes({ bytes }), bytes + wasteBytes + headroom));
      if (isForced || limitBytes !== applied?.limitBytes) await this.disk.limit(volume, LIVE, limitBytes);
      account.applied = { limitBytes, bytes };
    });
  }
}
