import { randomInt } from 'node:crypto';
import { RuntimeError } from '../container-runtime';
import { idsPerPod } from './oci/pod-user-namespace';
import { type NativeRecords } from './records';

/** The ranges lie above the IDs that useradd and systemd-nspawn assign by default, and below 2^31. */
const firstId = 0x7000_0000;
const rangeCount = 4000;

/** Assigns each user namespace a range of the host's IDs that no other sandbox of the node has. */
export class HostIdRanges {
  /** Moves on with each call, so that concurrent sandboxes differ before they have records. Each node of a machine starts elsewhere. */
  private next = randomInt(rangeCount);

  /** @returns the first ID of the range */
  allocate({ sandboxes }: NativeRecords): number {
    const taken = new Set([...sandboxes.values()].map(({ firstHostId }) => firstHostId));
    for (let tried = 0; tried < rangeCount; tried++) {
      const id = firstId + (this.next++ % rangeCount) * idsPerPod;
      if (!taken.has(id)) return id;
    }
    throw new RuntimeError(
      'create-failed',
      `this node has ${rangeCount} pods with hostUsers: false, which is the limit`,
    );
  }
}
