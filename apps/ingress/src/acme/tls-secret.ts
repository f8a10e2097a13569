import { X509Certificate } from 'node:crypto';
import { type AcmeCertificate, acmeLabels, hasAcmeLabel } from '#acme';
import { type Secret } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, ignoring, type ObjectKey } from '#machinery';
import { readCertificate } from '../rules/read-certificate';
import { type Demand } from './demands';

const directoryAnnotation = 'ingress.nestor.dev/acme-directory';
const serialAnnotation = 'ingress.nestor.dev/acme-serial-number';
const tlsAcmeAnnotation = 'kubernetes.io/tls-acme';

/** Times are milliseconds since the epoch. */
export interface StoredCertificate {
  readonly hosts: readonly string[];
  readonly serialNumber: string;
  readonly directory: string | undefined;
  readonly lifetimeMs: number;
  readonly renewAt: number;
  readonly notAfter: number;
}

/** Undefined if the Secret is missing or damaged. The rules of the ingress report the damage. */
export function inspectSecret(secret: DeepReadonly<Secret> | undefined): StoredCertificate | undefined {
  if (secret === undefined) return undefined;
  try {
    const { certificatePem, names: hosts } = readCertificate(secret);
    const { serialNumber, validFrom, validTo } = new X509Certificate(certificatePem);
    const notAfter = Date.parse(validTo);
    const lifetimeMs = notAfter - Date.parse(validFrom);
    const directory = secret.metadata?.annotations?.[directoryAnnotation];
    return { hosts, serialNumber, directory, lifetimeMs, renewAt: notAfter - lifetimeMs / 3, notAfter };
  } catch {
    return undefined;
  }
}

/** Keeps the labels, annotations and keys that others have added to the existing Secret. */
export function buildSecret(
  existing: DeepReadonly<Secret> | undefined,
  { namespace, secretName: name, directory }: AcmeCertificate['spec'],
  chainPem: string,
  keyPem: string,
): DeepReadonly<Secret> {
  const { metadata, data } = existing ?? {};
  const { serialNumber } = new X509Certificate(chainPem);
  const labels = { ...metadata?.labels, ...acmeLabels };
  const annotations = { ...metadata?.annotations, [directoryAnnotation]: directory, [serialAnnotation]: serialNumber };
  return {
    ...existing,
    metadata: { ...metadata, namespace, name, labels, annotations },
    type: 'kubernetes.io/tls',
    data: { ...data, 'tls.crt': btoa(chainPem), 'tls.key': btoa(keyPem) },
  };
}

/** Whether somebody else has written the Secret, or is asked to write it. */
export async function isForeignSecret(
  client: ObjectClient,
  { namespace, name }: ObjectKey,
  secret: DeepReadonly<Secret> | undefined,
  { users }: Demand,
): Promise<boolean> {
  if (secret !== undefined) {
    const serialNumber = inspectSecret(secret)?.serialNumber;
    // The label stays when a user applies a certificate of their own to the Secret.
    const isReplaced = serialNumber !== undefined && serialNumber !== secret.metadata?.annotations?.[serialAnnotation];
    if (!hasAcmeLabel(secret) || isReplaced) return true;
  }
  const annotations = users.flatMap(({ metadata }) => Object.entries(metadata?.annotations ?? {}));
  const tlsAcme = annotations.flatMap(([key, value]) => (key === tlsAcmeAnnotation ? value : []));
  if (tlsAcme.includes('false') || annotations.some(([key]) => key.startsWith('cert-manager.io/'))) return true;
  const requested = await listCertManagerSecrets(client, namespace);
  return requested !== undefined && (tlsAcme.includes('true') || requested.includes(name));
}

/** A problem for each annotation that asks cert-manager for the Secret although it is not installed, as in many copied manifests. */
export async function findUnservedAnnotations(
  client: ObjectClient,
  namespace: string,
  { users }: Demand,
): Promise<string[]> {
  const keys = users
    .flatMap(({ metadata }) => Object.keys(metadata?.annotations ?? {}))
    .filter((key) => key.startsWith('cert-manager.io/'));
  if (keys.length === 0 || (await listCertManagerSecrets(client, namespace)) !== undefined) return [];
  return [...new Set(keys)].map(
    (key) => `the annotation ${key} leaves the Secret to cert-manager, which is not installed; remove it`,
  );
}

/** The names of the Secrets that Certificates of cert-manager ask for. Undefined if it is not installed. */
async function listCertManagerSecrets(client: ObjectClient, namespace: string): Promise<string[] | undefined> {
  const path = `/apis/cert-manager.io/v1/namespaces/${namespace}/certificates`;
  const list = await ignoring(client.raw({ method: 'GET', path }), 'NotFound');
  return (list as { items: { spec?: { secretName?: string } }[] } | undefined)?.items.flatMap(
    ({ spec }) => spec?.secretName ?? [],
  );
}
