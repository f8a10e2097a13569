import { type EndpointSlice, type Lease } from '#api';
import { isHeldByGroup } from '#controller';
import { type DeepReadonly, formatTime } from '#machinery';
import { sharedLease } from '#process';
import { type ClusterParts } from '../../core/cluster-parts';

/** The objects in `kube-system` by which components show that they run. */
export interface SignsOfLife {
  readonly leases: readonly DeepReadonly<Lease>[];
  readonly slices: readonly DeepReadonly<EndpointSlice>[];
  readonly hasDnsService: boolean;
  /** For how long this gateway has been running. The other components may still be starting. */
  readonly uptimeMs: number;
  readonly now: number;
}

export interface SilentComponent {
  readonly name: string;
  readonly reason: string;
  readonly since?: string;
}

/** Covers the election of another replica, and clocks that differ a little. */
const GRACE_MS = 10_000;
const START_MS = 60_000;
/** Components that publish each replica in an EndpointSlice, which has a Lease of the same name. */
const announcedComponents = ['dns', 'ingress'];

/** The components of which no replica works. */
export function findSilentComponents(
  controllers: NonNullable<ClusterParts['controllers']>,
  signs: SignsOfLife,
): SilentComponent[] {
  const findLease = (name?: string) => signs.leases.find(({ metadata }) => metadata?.name === name);
  // The control plane of a federation runs only some of the controllers.
  const expectsAll = signs.uptimeMs > START_MS && findLease('federation') === undefined;
  const silent: SilentComponent[] = [];
  for (const { name, isOptional } of controllers) {
    const own = findLease(name);
    if (own === undefined) {
      if (expectsAll && !isOptional) silent.push({ name, reason: 'it has never taken its Lease' });
      continue;
    }
    if (isOptional && !own.spec?.holderIdentity) continue;
    // A controller that shares an election renews its own Lease only after a write.
    const shared = isHeldByGroup(own) ? findLease(sharedLease) : undefined;
    const expiry = findExpiry(shared ?? own, signs.now);
    if (expiry !== undefined) silent.push({ name, ...expiry });
  }
  for (const name of announcedComponents) {
    const expiries = signs.slices
      .filter(({ metadata }) => metadata?.labels?.['endpointslice.kubernetes.io/managed-by'] === `${name}.nestor`)
      .map(({ metadata }) => findExpiry(findLease(metadata?.name), signs.now));
    if (expiries[0] !== undefined && !expiries.includes(undefined)) silent.push({ name, ...expiries[0] });
  }
  const hasDnsEndpoint = signs.slices.some(
    ({ metadata }) => metadata?.labels?.['kubernetes.io/service-name'] === 'kube-dns',
  );
  if (signs.hasDnsService && !hasDnsEndpoint)
    silent.push({ name: 'dns', reason: 'the Service kube-dns has no endpoint' });
  return silent;
}

/** The components that should run: the controllers of this kind of cluster, optional ones that hold their Lease, and DNS. */
export function listExpectedComponents(
  controllers: NonNullable<ClusterParts['controllers']>,
  { leases, hasDnsService }: SignsOfLife,
): NonNullable<ClusterParts['controllers']> {
  const findLease = (name: string) => leases.find(({ metadata }) => metadata?.name === name);
  const isFederation = findLease('federation') !== undefined;
  const expected = controllers.filter(({ name, isOptional }) => {
    const lease = findLease(name);
    return isOptional ? Boolean(lease?.spec?.holderIdentity) : lease !== undefined || !isFederation;
  });
  return hasDnsService ? [...expected, { name: 'dns', isOptional: false }] : expected;
}

/** Undefined while the Lease is valid, and if there is none. */
function findExpiry(lease: DeepReadonly<Lease> | undefined, now: number): Omit<SilentComponent, 'name'> | undefined {
  const { renewTime, leaseDurationSeconds = 0, holderIdentity } = lease?.spec ?? {};
  if (renewTime === undefined || now <= Date.parse(renewTime) + leaseDurationSeconds * 1000 + GRACE_MS)
    return undefined;
  const since = formatTime(Date.parse(renewTime));
  return { since, reason: holderIdentity ? `it last renewed its Lease at ${since}` : `it stopped at ${since}` };
}
