import { Injectable, Scope } from '@nestjs/common';
import ipaddr from 'ipaddr.js';
import { type AddressBlock, formatAddress, parseBlock } from '#network';

/**
 * Allocates pod addresses from the node's podCIDR. The network address, the first host address (by convention the bridge
 * address) and the broadcast address are not used. Addresses are allocated in turn, so that a released address is not
 * reused at once.
 */
@Injectable({ scope: Scope.REQUEST })
export class PodAddressPool {
  private readonly taken = new Map<number, string>();
  /** By UID: addresses that a network plugin has chosen. */
  private readonly chosen = new Map<string, { readonly ip: string; readonly ipv6: string }>();
  private base = 0;
  private size = 0;
  private next = 0;
  private ipv6: AddressBlock | undefined;

  get isReady(): boolean {
    return this.size > 0;
  }

  /**
   * @param cidr must satisfy `isUsablePodCidr`
   * @param ipv6Cidr the node's second podCIDR, if it has one
   */
  configure(cidr: string, ipv6Cidr?: string): void {
    const block = parseBlock(ipv6Cidr ?? '');
    this.ipv6 = block?.family === 'IPv6' ? block : undefined;
    const [, bits] = ipaddr.IPv4.parseCIDR(cidr);
    this.base = toNumber(ipaddr.IPv4.networkAddressFromCIDR(cidr));
    this.size = 2 ** (32 - bits);
  }

  /** Records the address of a pod that already runs. */
  claim(uid: string, ip: string): void {
    if (ipaddr.IPv4.isValid(ip)) this.taken.set(toNumber(ipaddr.IPv4.parse(ip)), uid);
  }

  /** Records both addresses of a pod, which a network plugin may have chosen. */
  pair(uid: string, ip: string, ipv6: string): void {
    if (this.ipv6Of(ip) !== ipv6) this.chosen.set(uid, { ip, ipv6 });
  }

  /** Undefined if all addresses are taken. A pod keeps its address until it is released. */
  allocate(uid: string): string | undefined {
    for (const [address, owner] of this.taken) if (owner === uid && this.contains(address)) return toText(address);
    const usable = this.size - 3;
    for (let tried = 0; tried < usable; tried++) {
      const address = this.base + 2 + ((this.next + tried) % usable);
      if (this.taken.has(address)) continue;
      this.next = (this.next + tried + 1) % usable;
      this.taken.set(address, uid);
      return toText(address);
    }
    return undefined;
  }

  /**
   * The IPv6 address of the pod with this IPv4 address. It has the same number in its range, so that it is unique and known
   * after a restart. Undefined if the node has no IPv6 range, or the address is not from its IPv4 range.
   */
  ipv6Of(ip: string): string | undefined {
    for (const pod of this.chosen.values()) if (pod.ip === ip) return pod.ipv6;
    const address = ipaddr.IPv4.isValid(ip) ? toNumber(ipaddr.IPv4.parse(ip)) : -1;
    if (this.ipv6 === undefined || !this.contains(address)) return undefined;
    const value = this.ipv6.first + BigInt(address - this.base);
    return value > this.ipv6.last ? undefined : formatAddress({ family: 'IPv6', value });
  }

  release(uid: string): void {
    this.chosen.delete(uid);
    for (const [address, owner] of this.taken) if (owner === uid) this.taken.delete(address);
  }

  private contains(address: number): boolean {
    return address >= this.base && address < this.base + this.size;
  }
}

/** Whether a podCIDR is an IPv4 range with an address for at least one pod. */
export function isUsablePodCidr(cidr: string | undefined): cidr is string {
  return cidr !== undefined && ipaddr.IPv4.isValidCIDR(cidr) && ipaddr.IPv4.parseCIDR(cidr)[1] <= 30;
}

function toNumber(address: ipaddr.IPv4): number {
  return address.toByteArray().reduce((sum, byte) => sum * 256 + byte, 0);
}

function toText(address: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join('.');
}
