import { mkdir, readFile, realpath } from 'node:fs/promises';
import { Injectable } from '@nestjs/common';
import { systemClock } from '#machinery';
import { ignoreMissing, mountsBelow, runProgram } from '#host';
import { Lifetime } from '../../machine/lifetime';
import { PoolService } from './pool.service';

/** A pod that is scheduled during a move waits so long without an event, and without the node agent's back-off. */
const PATIENCE_MS = 15_000;

/** Mounts and unmounts replicated volumes. Each method can be repeated. */
@Injectable()
export class VolumeMounter {
  constructor(
    private readonly pool: PoolService,
    private readonly lifetime: Lifetime,
  ) {}

  /** @throws if this server may not write to the volume */
  async mount(volume: string, target: string): Promise<void> {
    const { signal } = this.lifetime;
    const { copies, disk } = this.pool.require();
    const deadline = systemClock.monotonic() + PATIENCE_MS;
    for (;;) {
      const seen = this.pool.passes.count;
      const reason = await copies.exclusively(async () => {
        const refusal = copies.whyNotMountable(volume);
        if (refusal !== undefined || (await isMountPoint(target))) return refusal;
        if ((await disk.mounted()).has(volume)) return 'the volume is mounted for another purpose';
        await mkdir(target, { recursive: true });
        await disk.mount(volume, target, copies.specs.get(volume)!.bytes);
        return undefined;
      });
      if (reason === undefined) return;
      if (signal.aborted || systemClock.monotonic() >= deadline) throw new Error(reason);
      await this.pool.passes.after(seen, deadline - systemClock.monotonic(), signal);
    }
  }

  /** Shows a mounted volume at a second path. */
  async bind(source: string, target: string, isReadOnly: boolean): Promise<void> {
    if (!(await isMountPoint(source))) throw new Error(`no volume is mounted on ${source}`);
    await mkdir(target, { recursive: true });
    if (!(await isMountPoint(target)))
      await runProgram('mount', ['-o', isReadOnly ? 'bind,ro' : 'bind', source, target]);
  }

  async unmount(target: string): Promise<void> {
    if (await isMountPoint(target)) await runProgram('umount', [target]);
  }
}

export async function isMountPoint(path: string): Promise<boolean> {
  const real = await realpath(path).catch(ignoreMissing);
  return real !== undefined && mountsBelow(await readFile('/proc/self/mountinfo', 'utf8'), real).includes(real);
}
