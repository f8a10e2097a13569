import { type AnnouncedAddresses } from '#host-network';
import { type AddressLease } from './address-lease';

/**
 * - `leased`: this server has the Lease, and announces the address.
 * - `kept`: it cannot renew the Lease, and has the address because no other machine does.
 * - `suspended`: it has removed the address because its link is down. It takes the address back unless another machine has it.
 * - `contested`: the same, because another machine has responded once. That may be a server without the Lease that yields too.
 * - `standby`: it needs the Lease to get the address.
 */
type HolderState = 'leased' | 'kept' | 'suspended' | 'contested' | 'standby';

/** Adds the virtual address to this machine and removes it. See docs/internals/adr/0051-control-plane-outages.md. */
export class AddressHolder {
  state: HolderState = 'standby';

  /** @param lifetimeSeconds the kernel removes the address if `refresh` is not called for this long */
  constructor(
    private readonly address: string,
    private readonly lifetimeSeconds: number,
    private readonly lease: Pick<AddressLease, 'isHeld' | 'isRenewedByAnother'>,
    private readonly network: Pick<AnnouncedAddresses, 'borrow' | 'giveBack' | 'announce' | 'probe'>,
  ) {}

  async refresh(): Promise<void> {
    const { address, network } = this;
    const next = await this.nextState();
    if (next === 'leased' || next === 'kept') await network.borrow(address, this.lifetimeSeconds);
    else if (next !== this.state) await network.giveBack(address);
    this.state = next;
    // A server without the Lease may be unable to receive, and its announcements would draw clients away from its successor.
    if (next === 'leased') await network.announce([address]);
  }

  private async nextState(): Promise<HolderState> {
    if (this.lease.isHeld) return 'leased';
    if (this.state === 'standby' || this.lease.isRenewedByAnother) return 'standby';
    const found = await this.network.probe(this.address);
    if (found === 'free') return 'kept';
    if (found === 'no link') return 'suspended';
    return this.state === 'contested' ? 'standby' : 'contested';
  }
}
