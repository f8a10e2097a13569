import { Inject, Injectable } from '@nestjs/common';
import { resources, type Service, type ServicePort, type ServiceSpec } from '#api';
import {
  type ApiError,
  type Clock,
  type DeepReadonly,
  type FieldError,
  type KubernetesObject,
  field,
  goQuote,
  internalError,
  invalid,
} from '#machinery';
import { canonicalIp, parseAddress } from '#network';
import { type Compare, type RequestOp } from '#store';
import { type GatewayConfig } from '../../config';
import { type ResourceCache } from '../../core/cache/resource-cache';
import { encodeForStore } from '../../core/cache/versioned-object';
import { ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';
import { CLOCK, CONFIG, RANDOM } from '../../core/tokens';
import { type TransactionPart } from '../object-storage';
import { type Reservations } from '../registry/writer';
import { ipAddressKey, ipAddressOf, storedIpAddress } from './ip-addresses';
import { chooseAddress, chooseFree } from './service-cidr';
import { setFamilies, type Spec } from './service-families';
import { ServiceRanges } from './service-ranges';

const addressKey = (address: string): string => `/nestor/allocations/clusterip/${address}`;
const portKey = (port: number): string => `/nestor/allocations/nodeport/${port}`;

/**
 * Allocates cluster IPs and node ports. A Service and its reservations are written in one transaction, which fails if
 * an address or port is taken, so both are unique. The transaction also writes an IPAddress for each cluster IP. The
 * cache only helps to choose a candidate that is probably free.
 */
@Injectable()
export class ServiceAllocator implements Reservations {
  readonly resource: ServedResource;
  private readonly ipAddresses: ResourceCache;
  private readonly portRange: readonly [number, number];
  private readonly addresses = new Map<string, string>();
  private readonly ports = new Map<number, string>();
  /** Addresses and ports chosen for a Service that is not written yet. A retry chooses again. */
  private readonly chosen = new WeakMap<
    object,
    { addresses: ReadonlySet<string>; ports: ReadonlySet<ServicePort>; health: boolean }
  >();

  constructor(
    private readonly ranges: ServiceRanges,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
    table: ResourceTable,
    @Inject(CONFIG) config: GatewayConfig,
  ) {
    this.resource = table.require(resources.services);
    this.ipAddresses = table.require(resources.ipAddresses).cache;
    this.portRange = config.nodePortRange;
    const services = this.resource.cache;
    services.subscribe({
      onEvents: (events) => {
        for (const { object, previous, type } of events) {
          this.forget(previous?.key ?? '', (previous?.object as Service | undefined)?.spec);
          if (type !== 'DELETED') this.take(object.key, (object.object as Service).spec);
        }
      },
      onReset: () => {
        this.addresses.clear();
        this.ports.clear();
        for (const { key, object } of services.range(services.prefix)) this.take(key, (object as Service).spec);
      },
    });
  }

  /**
   * Upstream creates an IPAddress object that refers to the Service before it validates the Service. Without a name
   * that object is invalid, so its error comes first.
   */
  begin(object: DeepReadonly<KubernetesObject>): void {
    const { metadata, spec = {} } = object as DeepReadonly<Service>;
    if (metadata?.name || spec.type === 'ExternalName' || spec.clusterIP === 'None') return;
    const wanted = spec.clusterIP ?? '';
    const family = spec.ipFamilies?.[0] ?? this.ranges.families[0] ?? 'IPv4';
    const address = wanted === '' ? this.freeAddress(family) : wanted;
    const which = wanted === '' ? '' : ` ${wanted}`;
    const cause = `IPAddress.networking.k8s.io ${goQuote(address)} is invalid: spec.parentRef.name: Required value`;
    const text = `failed to allocate IP${which}: ${cause}`;
    throw this.refuse(object, [field.invalid('spec.clusterIPs', [wanted], text)]);
  }

  reserve(object: KubernetesObject, old: DeepReadonly<KubernetesObject> | undefined): TransactionPart | undefined {
    const service = object as Service;
    const spec = (service.spec ??= {});
    const oldService: DeepReadonly<Service> | undefined = old;
    const oldSpec = oldService?.spec;
    this.undo(service);
    keepAllocated(spec, oldSpec);
    const ports = new Set<ServicePort>();
    const choice = { addresses: this.allocateAddresses(service, spec, oldSpec), ports, health: false };
    this.chosen.set(service, choice);
    this.allocatePorts(service, spec, oldSpec, ports);
    choice.health = this.allocateHealthPort(spec, oldSpec);
    return this.difference(service, oldSpec);
  }

  release(old: DeepReadonly<KubernetesObject>): TransactionPart | undefined {
    return this.difference({}, (old as DeepReadonly<Service>).spec);
  }

  /** Discards the choices of a failed attempt. */
  private undo(service: Service): void {
    const previous = this.chosen.get(service);
    if (previous === undefined || service.spec === undefined) return;
    setAddresses(
      service.spec,
      (service.spec.clusterIPs ?? []).filter((address) => !previous.addresses.has(address)),
    );
    for (const port of previous.ports) delete port.nodePort;
    if (previous.health) delete service.spec.healthCheckNodePort;
  }

  /** Sets `clusterIP` and `clusterIPs`, one for each IP family. @returns the addresses that were allocated, not requested by the client */
  private allocateAddresses(service: Service, spec: ServiceSpec, old: Spec | undefined): ReadonlySet<string> {
    const chosen = new Set<string>();
    if (spec.type === 'ExternalName') {
      delete spec.clusterIP;
      delete spec.clusterIPs;
      delete spec.ipFamilies;
      delete spec.ipFamilyPolicy;
      return chosen;
    }
    const errors = setFamilies(spec, old, this.ranges.families);
    if (errors.length > 0) throw this.refuse(service, errors);
    const wanted = spec.clusterIPs ?? (spec.clusterIP ? [spec.clusterIP] : []);
    if (wanted[0] === 'None') {
      setAddresses(spec, wanted);
      return chosen;
    }
    const held = new Set(addressesOf(old));
    const all = (spec.ipFamilies ?? []).map((_, index) => wanted[index] ?? '');
    for (const address of all) if (address !== '' && !held.has(address)) this.requireAddress(service, address, all);
    const addresses = (spec.ipFamilies ?? []).map((family, index) => {
      const given = all[index] ?? '';
      if (given !== '') return given;
      const free = this.freeAddress(family);
      chosen.add(free);
      return free;
    });
    setAddresses(spec, addresses);
    return chosen;
  }

  private freeAddress(family: string): string {
    for (const range of this.ranges.available()) {
      if (range.family !== family) continue;
      const found = chooseAddress(range, (address) => this.isTaken(address), this.random);
      if (found !== undefined) return found;
    }
    throw internalError('failed to allocate a serviceIP: range is full');
  }

  private isTaken(address: string): boolean {
    return this.addresses.has(address) || this.ipAddresses.get(ipAddressKey(address)) !== undefined;
  }

  /** @param all cluster IPs of the Service, for the error message */
  private requireAddress(service: Service, wanted: string, all: readonly string[]): void {
    const address = parseAddress(wanted);
    const refuse = (cause: string): ApiError =>
      this.refuse(service, [field.invalid('spec.clusterIPs', all, `failed to allocate IP ${wanted}: ${cause}`)]);
    if (address === undefined || !this.ranges.contains(address)) {
      throw refuse('the provided network does not match the current range');
    }
    if (this.isTaken(canonicalIp(wanted) ?? wanted)) throw refuse('provided IP is already allocated');
  }

  private allocatePorts(service: Service, spec: ServiceSpec, old: Spec | undefined, chosen: Set<ServicePort>): void {
    if (!needsNodePorts(spec)) {
      if (spec.type !== 'NodePort' && spec.type !== 'LoadBalancer')
        for (const port of spec.ports ?? []) delete port.nodePort;
      return;
    }
    const owned = new Set((old?.ports ?? []).map(({ nodePort = 0 }) => nodePort));
    const mine = new Set<number>();
    (spec.ports ?? []).forEach((port, index) => {
      const wanted = port.nodePort ?? 0;
      if (wanted === 0) return;
      if (!owned.has(wanted) && !mine.has(wanted)) this.requirePort(service, wanted, index);
      mine.add(wanted);
    });
    const byNumber = new Map<number, { port: ServicePort; protocols: Set<string> }>();
    for (const port of spec.ports ?? []) {
      if ((port.nodePort ?? 0) !== 0) continue;
      // Ports with the same number but different protocols share a node port.
      const shared = byNumber.get(port.port);
      const protocol = port.protocol ?? 'TCP';
      if (shared !== undefined && !shared.protocols.has(protocol)) {
        shared.protocols.add(protocol);
        port.nodePort = shared.port.nodePort;
      } else {
        port.nodePort = this.freePort(mine);
        byNumber.set(port.port, { port, protocols: new Set([protocol]) });
      }
      mine.add(port.nodePort ?? 0);
      chosen.add(port);
    }
  }

  private allocateHealthPort(spec: ServiceSpec, old: Spec | undefined): boolean {
    const isNeeded = spec.type === 'LoadBalancer' && spec.externalTrafficPolicy === 'Local';
    if (!isNeeded) {
      delete spec.healthCheckNodePort;
      return false;
    }
    if ((spec.healthCheckNodePort ?? 0) !== 0) return false;
    if (old?.healthCheckNodePort !== undefined) {
      spec.healthCheckNodePort = old.healthCheckNodePort;
      return false;
    }
    spec.healthCheckNodePort = this.freePort(new Set((spec.ports ?? []).map(({ nodePort = 0 }) => nodePort)));
    return true;
  }

  private freePort(mine: ReadonlySet<number>): number {
    const [first, last] = this.portRange;
    const size = last - first + 1;
    const band = Math.min(Math.max(16, Math.floor(size / 32)), 128);
    const isTaken = (port: number): boolean => this.ports.has(port) || mine.has(port);
    const found = chooseFree(first, size, size < 17 ? 0 : band, isTaken, this.random);
    if (found === undefined) throw internalError('failed to allocate a nodePort: range is full');
    return found;
  }

  private requirePort(service: Service, wanted: number, index: number): void {
    const [first, last] = this.portRange;
    const path = `spec.ports[${index}].nodePort`;
    if (wanted < first || wanted > last) {
      const detail = `provided port is not in the valid range. The range of valid ports is ${first}-${last}`;
      throw this.refuse(service, [field.invalid(path, wanted, detail)]);
    }
    if (this.ports.has(wanted))
      throw this.refuse(service, [field.invalid(path, wanted, 'provided port is already allocated')]);
  }

  private refuse(service: DeepReadonly<Service>, errors: readonly FieldError[]): ApiError {
    return invalid({ group: '', kind: 'Service' }, service.metadata?.name ?? '', errors);
  }

  /** The reservations that the transaction adds and releases. */
  private difference({ metadata, spec }: Service, old: Spec | undefined): TransactionPart | undefined {
    const { namespace = '', name = '' } = metadata ?? {};
    const compare: Compare[] = [];
    const success: RequestOp[] = [];
    const put = (key: string, value: Buffer): void => {
      compare.push({ key, target: 'create', result: 'equal', operand: 0 });
      success.push({ type: 'put', request: { key, value } });
    };
    const remove = (key: string): number => success.push({ type: 'delete', request: { key } });
    const owner = Buffer.from(`${namespace}/${name}`);
    const [addresses, held] = [new Set(addressesOf(spec)), new Set(addressesOf(old))];
    for (const address of addresses) {
      if (held.has(address)) continue;
      const object = storedIpAddress(ipAddressOf(address, { namespace, name }), this.clock.now());
      put(addressKey(address), owner);
      put(ipAddressKey(address), encodeForStore(object));
    }
    for (const address of held) {
      if (addresses.has(address)) continue;
      remove(addressKey(address));
      remove(ipAddressKey(address));
    }
    const [ports, heldPorts] = [new Set(portsOf(spec)), new Set(portsOf(old))];
    for (const port of ports) if (!heldPorts.has(port)) put(portKey(port), owner);
    for (const port of heldPorts) if (!ports.has(port)) remove(portKey(port));
    return success.length === 0 ? undefined : { compare, success };
  }

  private take(key: string, spec: Spec | undefined): void {
    for (const address of addressesOf(spec)) this.addresses.set(address, key);
    for (const port of portsOf(spec)) this.ports.set(port, key);
  }

  private forget(key: string, spec: Spec | undefined): void {
    for (const address of addressesOf(spec)) if (this.addresses.get(address) === key) this.addresses.delete(address);
    for (const port of portsOf(spec)) if (this.ports.get(port) === key) this.ports.delete(port);
  }
}

function needsNodePorts({ type, allocateLoadBalancerNodePorts }: Spec): boolean {
  return type === 'NodePort' || (type === 'LoadBalancer' && allocateLoadBalancerNodePorts !== false);
}

/** Keeps allocated values that the client omits. */
function keepAllocated(spec: ServiceSpec, old: Spec | undefined): void {
  if (old === undefined || spec.type === 'ExternalName') return;
  if ((spec.clusterIP ?? '') === '' && (spec.clusterIPs ?? []).length === 0 && old.type !== 'ExternalName') {
    if (old.clusterIP !== undefined) spec.clusterIP = old.clusterIP;
    if (old.clusterIPs !== undefined) spec.clusterIPs = [...old.clusterIPs];
  }
  if (!needsNodePorts(spec)) return;
  const used = new Set((spec.ports ?? []).map(({ nodePort = 0 }) => nodePort));
  for (const port of spec.ports ?? []) {
    if ((port.nodePort ?? 0) !== 0) continue;
    const same = (old.ports ?? []).find(
      (candidate) =>
        candidate.port === port.port &&
        (candidate.protocol ?? 'TCP') === (port.protocol ?? 'TCP') &&
        !used.has(candidate.nodePort ?? 0),
    );
    if ((same?.nodePort ?? 0) !== 0) port.nodePort = same?.nodePort;
  }
}

function setAddresses(spec: ServiceSpec, addresses: readonly string[]): void {
  if (addresses[0] === undefined) {
    delete spec.clusterIP;
    delete spec.clusterIPs;
    return;
  }
  spec.clusterIP = addresses[0];
  spec.clusterIPs = [...addresses];
}

/** The cluster IPs of a Service, in their canonical form. */
export function addressesOf(spec: Spec | undefined): string[] {
  const { clusterIP, clusterIPs, type } = spec ?? {};
  if (type === 'ExternalName') return [];
  return (clusterIPs ?? (clusterIP === undefined ? [] : [clusterIP])).flatMap((address) =>
    address === '' || address === 'None' ? [] : [canonicalIp(address) ?? address],
  );
}

function portsOf(spec: Spec | undefined): number[] {
  const ports = (spec?.ports ?? []).map(({ nodePort = 0 }) => nodePort);
  return [...ports, spec?.healthCheckNodePort ?? 0].filter((port) => port !== 0);
}
