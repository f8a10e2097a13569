import { Injectable, Scope } from '@nestjs/common';
import ipaddr from 'ipaddr.js';
import { type AddressBlock, formatAddress, parseBlock } from '#network';
import { addressKeyAnnotation } from '#pods';
import { type SandboxStatus } from '#runtime';
import { type PodObject } from '../pod-model/pod-containers';

/**
 * Allocates pod addresses from the node's podCIDR. The network address, the first host address (by convention the bridge
 * address) and the broadcast address are not used. Addresses are allocated in turn, so that a released address is not
 * reused at once, except by a pod with the same `addressKeyOf`.
 */
@Injectable({ scope: Scope.REQUEST })
export class PodAddressPool {
  private readonly taken = new Map<number, string>();
  /** By UID: addresses that a network plugin has chosen, or that are from former podCIDRs. */
  private readonly chosen = new Map<string, { readonly ip: string; readonly ipv6: string }>();
  /** The key of each address's last pod, in the order of their release. A key reserves nothing. */
  private readonly keys = new Map<number, string>();
  private base = 0;
  private size = 0;
  private next = 0;
  private ipv6: AddressBlock | undefined;
  private state: 'unassigned' | 'ready' | 'conflict' = 'unassigned';

  get isReady(): boolean {
    return this.state === 'ready';
  }

  /** The node has no podCIDR. Running pods keep their addresses, unless there is a `conflict` with another node. */
  suspend(reason: 'unassigned' | 'conflict'): void {
    this.state = reason;
  }

  /** Whether a sandbox has an address that no longer belongs to this node. */
  isRevoked({ ip, ipv6, hasPluginAddresses }: Pick<SandboxStatus, 'ip' | 'ipv6' | 'hasPluginAddresses'>): boolean {
    if (ip === undefined || hasPluginAddresses === true || this.state === 'unassigned') return false;
    if (this.state === 'conflict' || !this.contains(toNumber(ipaddr.IPv4.parse(ip)))) return true;
    return ipv6 !== undefined && this.ipv6 !== undefined && ipv6 !== this.deriveIpv6(ip);
  }

  /** `cidr` must satisfy `isUsablePodCidr`. `ipv6Cidr` is the node's second podCIDR, if it has one. */
  configure(cidr: string, ipv6Cidr?: string): void {
    const block = parseBlock(ipv6Cidr ?? '');
    this.ipv6 = block?.family === 'IPv6' ? block : undefined;
    const [, bits] = ipaddr.IPv4.parseCIDR(cidr);
    this.base = toNumber(ipaddr.IPv4.networkAddressFromCIDR(cidr));
    this.size = 2 ** (32 - bits);
    this.state = 'ready';
  }

  /** Records the address that a pod already has. A later claim of the same address wins. */
  claim(uid: string, ip: string): void {
    if (ipaddr.IPv4.isValid(ip)) this.taken.set(toNumber(ipaddr.IPv4.parse(ip)), uid);
  }

  /** Records the address of a sandbox. The address of a stopped sandbox may have passed to another pod, which keeps it. */
  claimSandbox({ pod, ip = '', state, annotations }: SandboxStatus): void {
    if (!ipaddr.IPv4.isValid(ip)) return;
    const address = toNumber(ipaddr.IPv4.parse(ip));
    if (state === 'ready' || (this.taken.get(address) ?? pod.uid) === pod.uid)
      this.take(address, pod.uid, addressKeyOf({ metadata: { namespace: pod.namespace, annotations } }));
  }

  /** The UIDs of the pods that have the addresses of this key. */
  holdersOf(key: string): string[] {
    return this.addressesOf(key).flatMap((address) => this.taken.get(address) ?? []);
  }

  /** Records both addresses of a pod, which a network plugin may have chosen. */
  pair(uid: string, ip: string, ipv6: string): void {
    if (this.ipv6Of(ip) !== ipv6) this.chosen.set(uid, { ip, ipv6 });
  }

  /** Undefined if all addresses are taken. A pod keeps its address until it is released. */
  allocate(uid: string, key?: string): string | undefined {
    this.chosen.delete(uid);
    for (const [address, owner] of this.taken) if (owner === uid && this.contains(address)) return toText(address);
    const inherited = this.addressesOf(key).findLast((address) => !this.taken.has(address));
    if (inherited !== undefined) return this.take(inherited, uid, key);
    const usable = this.size - 3;
    for (let tried = 0; tried < usable; tried++) {
      const address = this.base + 2 + ((this.next + tried) % usable);
      if (this.taken.has(address)) continue;
      this.next = (this.next + tried + 1) % usable;
      return this.take(address, uid, key);
    }
    return undefined;
  }

  /**
   * The IPv6 address of the pod with this IPv4 address. It has the same number in its range, so that it is unique and known
   * after a restart. Undefined if the node has no IPv6 range, or the address is not from its IPv4 range.
   */
  ipv6Of(ip: string): string | undefined {
    for (const pod of this.chosen.values()) if (pod.ip === ip) return pod.ipv6;
    return this.deriveIpv6(ip);
  }

  private deriveIpv6(ip: string): string | undefined {
    const address = ipaddr.IPv4.isValid(ip) ? toNumber(ipaddr.IPv4.parse(ip)) : -1;
    if (this.ipv6 === undefined || !this.contains(address)) return undefined;
    const value = this.ipv6.first + BigInt(address - this.base);
    return value > this.ipv6.last ? undefined : formatAddress({ family: 'IPv6', value });
  }

  /** @param isUsable false if the next pod with the same key must not get the address */
  release(uid: string, isUsable = true): void {
    this.chosen.delete(uid);
    for (const [address, owner] of this.taken) {
      if (owner !== uid) continue;
      const key = this.keys.get(address);
      this.taken.delete(address);
      this.keys.delete(address);
      if (key !== undefined && isUsable && this.contains(address)) this.keys.set(address, key);
    }
  }

  /** Whether the address is reserved for this pod. */
  holds(uid: string, ip: string): boolean {
    return ipaddr.IPv4.isValid(ip) && this.taken.get(toNumber(ipaddr.IPv4.parse(ip))) === uid;
  }

  private take(address: number, uid: string, key: string | undefined): string {
    this.taken.set(address, uid);
    if (key === undefined) this.keys.delete(address);
    else this.keys.set(address, key);
    return toText(address);
  }

  private addressesOf(key: string | undefined): number[] {
    return [...this.keys.keys()].filter((address) => this.keys.get(address) === key && this.contains(address));
  }

  private contains(address: number): boolean {
    return address >= this.base && address < this.base + this.size;
  }
}

/** The key includes the namespace, so that no tenant can ask for the address of another. */
export function addressKeyOf({ metadata }: PodObject): string | undefined {
  const name = metadata?.annotations?.[addressKeyAnnotation];
  return name === undefined || name.length > 253 ? undefined : `${metadata?.namespace}/${name}`;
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
