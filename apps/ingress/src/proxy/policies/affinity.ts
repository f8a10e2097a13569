import { createHash } from 'node:crypto';
import { type Clock, getOrCreate, utf8HeaderValue } from '#machinery';
import { type CookieAffinity, type Endpoint, type WeightedBackend } from '../../table/routing-table';
import { cookieOf, schemeOf } from '../exchange';
import { percentEncode } from '../request-path';
import { type RoutedRequest } from '../routed-request';
import { endpointAuthority } from '../upstream';

interface Candidates {
  /** Of the backend. */
  readonly name: string;
  readonly endpoints: readonly Endpoint[];
  /** The position that round robin would choose. */
  readonly next: number;
}

const endpointIds = new WeakMap<Endpoint, string>();

/** The backend or canary that the client's cookie names, if any. */
export function affinityBackend(routed: RoutedRequest): WeightedBackend | undefined {
  const { affinity, backends, canary } = routed.route;
  if (affinity === undefined) return undefined;
  const [, backendId] = cookieParts(routed, affinity);
  const candidates = affinity.keepsCanary ? [...backends, ...(canary?.backends ?? [])] : backends;
  return candidates.find(({ name }) => digest(name) === backendId);
}

/**
 * The position of the endpoint for a request, by the route's cookie or hash key. Notes the cookie for a client that has no valid one. All replicas
 * of the ingress choose the same endpoint, since the choice needs no state.
 */
export function chooseEndpoint(routed: RoutedRequest, { name, endpoints, next }: Candidates, clock: Clock): number {
  const { affinity, hashKey } = routed.route;
  if (affinity === undefined) return hashKey === undefined ? next : rendezvous(routed.expand(hashKey), endpoints);
  const positionOf = (key: string): number =>
    affinity.isPersistent ? endpoints.findIndex((one) => idOf(one) === key) : rendezvous(key, endpoints);
  const [sent, backendId] = cookieParts(routed, affinity);
  const known = sent && backendId === digest(name) ? positionOf(sent) : -1;
  if (known >= 0) return known;
  const key = affinity.isPersistent ? idOf(endpoints[next] as Endpoint) : digest(routed.generatedId);
  routed.affinityCookie = `${affinity.name}=${key}|${digest(name)}; ${attributesOf(routed, affinity, clock)}`;
  return positionOf(key);
}

function cookieParts({ request }: RoutedRequest, { name }: CookieAffinity): readonly (string | undefined)[] {
  return cookieOf(request.fields, name)?.split('|') ?? [];
}

function attributesOf({ route, request }: RoutedRequest, affinity: CookieAffinity, clock: Clock): string {
  const { path, domain, sameSite, isSecure, expiresSeconds, maxAgeSeconds } = affinity;
  const routePath =
    route.path.type === 'expression' ? '/' : percentEncode(utf8HeaderValue(route.path.value), /[^!-:<-~]/g);
  return [
    expiresSeconds === undefined ? [] : `Expires=${new Date(clock.now() + expiresSeconds * 1000).toUTCString()}`,
    maxAgeSeconds === undefined ? [] : `Max-Age=${maxAgeSeconds}`,
    domain === undefined ? [] : `Domain=${domain}`,
    `Path=${path ?? routePath}`,
    isSecure || schemeOf(request.origin) === 'https' ? 'Secure' : [],
    'HttpOnly',
    sameSite === undefined ? [] : `SameSite=${sameSite}`,
  ]
    .flat()
    .join('; ');
}

/** Rendezvous hashing: when an endpoint comes or goes, only its own keys move. */
function rendezvous(key: string, endpoints: readonly Endpoint[]): number {
  const seed = numberOf(digest(key));
  const scores = endpoints.map((endpoint) => mix(seed ^ numberOf(idOf(endpoint))));
  return scores.indexOf(Math.max(...scores));
}

/** Two rounds of multiplying and shifting let each bit of the input change all bits of the result. */
function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85eb_ca6b);
  return Math.imul(first ^ (first >>> 13), 0xc2b2_ae35) >>> 0;
}

function idOf(endpoint: Endpoint): string {
  return getOrCreate(endpointIds, endpoint, () => digest(endpointAuthority(endpoint)));
}

function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

function numberOf(hexadecimal: string): number {
  return parseInt(hexadecimal.slice(0, 8), 16);
}
