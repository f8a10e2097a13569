import { type DeepReadonly, errorMessage, keyOf } from '#machinery';
import { type Certificate } from '../../table/routing-table';
import { readCertificate, type TlsPair } from '../read-certificate';
import { isConfigMap, readCaBundle } from './ca-refs';
import { type Outcome } from './conditions';
import { type ListenerContext, type ListenerParent, type ListenerState } from './listener-state';
import { type ReferenceGrants } from './reference-grants';
import {
  type FrontendTls,
  type Gateway,
  gatewayGroup,
  type GatewayListener,
  type ListenerSet,
  type ObjectReference,
} from './types';

type References = Pick<ListenerContext, 'objects' | 'grants'>;
type Owner = Pick<ListenerParent, 'kind' | 'namespace'>;

/** The certificates that a listener serves. */
export function certificatesOf(
  parent: Owner,
  { tls, hostname }: GatewayListener,
  context: References,
): Partial<Pick<ListenerState, 'certificates' | 'unresolved'>> {
  const certificates: Certificate[] = [];
  let unresolved: Outcome | undefined;
  for (const reference of tls?.certificateRefs ?? []) {
    const read = readSecret(parent, reference, context, 'InvalidCertificateRef');
    if (read.pair === undefined) unresolved ??= read.problem;
    else {
      const { names, ...pair } = read.pair;
      certificates.push({ ...pair, hosts: hostname === undefined ? (names.length > 0 ? names : ['*']) : [hostname] });
    }
  }
  if (tls?.certificateRefs === undefined || tls.certificateRefs.length === 0) {
    unresolved = { reason: 'InvalidCertificateRef', message: 'the listener has no certificateRefs' };
  }
  return { certificates, ...(unresolved === undefined ? {} : { unresolved }) };
}

/** The certificate that a Gateway presents to its backends. Undefined if it has none. */
export function clientCertificateOf(
  { metadata, spec }: DeepReadonly<Gateway>,
  context: References,
): { readonly pair?: TlsPair; readonly problem?: Outcome } | undefined {
  const reference = spec.tls?.backend?.clientCertificateRef;
  if (reference === undefined) return undefined;
  const owner = { kind: 'Gateway', namespace: metadata?.namespace ?? '' } as const;
  return readSecret(owner, reference, context, 'InvalidClientCertificateRef');
}

function readSecret(
  owner: Owner,
  reference: ObjectReference,
  { objects, grants }: References,
  reason: string,
): { readonly pair?: TlsPair; readonly problem?: Outcome } {
  const { name, namespace = owner.namespace } = reference;
  const invalid = (message: string) => ({ problem: { reason, message: `${namespace}/${name}: ${message}` } });
  if (!isSecret(reference)) return invalid('it is not a Secret');
  if (!grants.allow(owner, { kind: 'Secret', namespace, name })) {
    const message = `no ReferenceGrant of namespace ${namespace} allows Secret ${name}`;
    return { problem: { reason: 'RefNotPermitted', message } };
  }
  const secret = objects.secret(namespace, name);
  if (secret === undefined) return invalid('it does not exist');
  try {
    return { pair: readCertificate(secret) };
  } catch (error) {
    return invalid(errorMessage(error));
  }
}

/** What the Gateway demands from clients of a listener. */
export function clientAuthenticationOf(
  gateway: DeepReadonly<Gateway>,
  { port }: GatewayListener,
  { objects, grants }: References,
): Partial<Pick<ListenerState, 'caBundlePem' | 'rejected' | 'unresolved'>> {
  const validation = frontendTls(gateway, port)?.validation;
  if (validation === undefined) return {};
  const namespace = gateway.metadata?.namespace ?? '';
  const { pem, unresolved } = readCaBundle(
    validation.caCertificateRefs,
    namespace,
    objects,
    { invalid: 'InvalidCACertificateRef', kind: 'InvalidCACertificateKind' },
    (other, name) => grants.allow({ kind: 'Gateway', namespace }, { kind: 'ConfigMap', namespace: other, name }),
  );
  return {
    ...(unresolved === undefined ? {} : { unresolved }),
    ...(pem === ''
      ? {
          rejected: {
            reason: 'NoValidCACertificate',
            message: unresolved?.message ?? 'there are no caCertificateRefs',
          },
        }
      : { caBundlePem: isInsecure({ validation }) ? '' : pem }),
  };
}

function frontendTls({ spec }: DeepReadonly<Gateway>, port: number): DeepReadonly<FrontendTls> | undefined {
  const { perPort = [], default: common } = spec.tls?.frontend ?? {};
  return perPort.find((one) => one.port === port)?.tls ?? common;
}

/** Whether a Gateway also serves clients whose certificates are not valid. */
export function allowsInsecureClients({ spec }: DeepReadonly<Gateway>): boolean {
  const { perPort = [], default: common } = spec.tls?.frontend ?? {};
  return [common, ...perPort.map(({ tls }) => tls)].some((tls) => tls !== undefined && isInsecure(tls));
}

function isInsecure({ validation }: DeepReadonly<FrontendTls>): boolean {
  return validation?.mode === 'AllowInsecureFallback';
}

/** The Gateway of a ListenerSet, as `namespace/name`. */
export function parentOf({ metadata, spec }: DeepReadonly<ListenerSet>): string | undefined {
  const { group = gatewayGroup, kind = 'Gateway', namespace = metadata?.namespace, name } = spec.parentRef;
  return group === gatewayGroup && kind === 'Gateway' ? `${namespace}/${name}` : undefined;
}

/** The Secrets that Gateways and their ListenerSets may use, as `namespace/name`. */
export function wantedGatewaySecrets(
  gateways: readonly DeepReadonly<Gateway>[],
  listenerSets: readonly DeepReadonly<ListenerSet>[],
  grants: ReferenceGrants,
): readonly string[] {
  const secretsOf = (
    kind: Owner['kind'],
    object: DeepReadonly<Gateway | ListenerSet>,
    references: readonly ObjectReference[],
  ) => allowed({ kind, namespace: object.metadata?.namespace ?? '' }, 'Secret', references.filter(isSecret), grants);
  const certificates = (listeners: readonly GatewayListener[]) =>
    listeners.flatMap(({ tls }) => tls?.certificateRefs ?? []);
  const own = new Set<string | undefined>(gateways.map(keyOf));
  return [
    ...gateways.flatMap((gateway) => {
      const { listeners, tls } = gateway.spec;
      return secretsOf(
        'Gateway',
        gateway,
        [...certificates(listeners), tls?.backend?.clientCertificateRef ?? []].flat(),
      );
    }),
    ...listenerSets
      .filter((set) => own.has(parentOf(set)))
      .flatMap((set) => secretsOf('ListenerSet', set, certificates(set.spec.listeners))),
  ];
}

/** The ConfigMaps with the CAs of clients' certificates, as `namespace/name`. */
export function wantedGatewayConfigMaps(
  gateways: readonly DeepReadonly<Gateway>[],
  grants: ReferenceGrants,
): readonly string[] {
  return gateways.flatMap(({ metadata, spec }) => {
    const { perPort = [], default: common } = spec.tls?.frontend ?? {};
    const references = [common, ...perPort.map(({ tls }) => tls)].flatMap(
      (tls) => tls?.validation?.caCertificateRefs ?? [],
    );
    const owner = { kind: 'Gateway', namespace: metadata?.namespace ?? '' } as const;
    return allowed(owner, 'ConfigMap', references.filter(isConfigMap), grants);
  });
}

function allowed(
  owner: Owner,
  kind: string,
  references: readonly ObjectReference[],
  grants: ReferenceGrants,
): readonly string[] {
  return references.flatMap(({ name, namespace = owner.namespace }) =>
    grants.allow(owner, { kind, namespace, name }) ? [`${namespace}/${name}`] : [],
  );
}

function isSecret({ group = '', kind = 'Secret' }: ObjectReference): boolean {
  return group === '' && kind === 'Secret';
}
