import { X509Certificate } from 'node:crypto';
import { type ConfigMap, resources } from '#api';
import { type DeepReadonly } from '#machinery';
import { identityOf } from '#pki';
import { type GatewayConfig } from '../../config';
import { type Bootstrap } from './bootstrap';

const metadata = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
const headers = {
  'requestheader-username-headers': ['X-Remote-User'],
  'requestheader-uid-headers': ['X-Remote-Uid'],
  'requestheader-group-headers': ['X-Remote-Group'],
  'requestheader-extra-headers-prefix': ['X-Remote-Extra-'],
};
const caKeys = ['client-ca-file', 'requestheader-client-ca-file'];

/**
 * Maintains the ConfigMap from which extension API servers learn whose certificates authenticate clients, and who may
 * name the user of a request. Certificates and names of other gateways stay, so that CAs can be replaced.
 */
export async function ensureExtensionAuthentication(
  bootstrap: Bootstrap,
  { tls, frontProxy }: Pick<GatewayConfig, 'tls' | 'frontProxy'>,
  now: number,
): Promise<void> {
  const data: Record<string, string> = { 'client-ca-file': tls.clientCaPem };
  if (frontProxy !== undefined) {
    const { commonName } = identityOf(frontProxy.keyPair().certificatePem);
    data['requestheader-client-ca-file'] = frontProxy.caPem;
    data['requestheader-allowed-names'] = JSON.stringify([commonName]);
    for (const [key, names] of Object.entries(headers)) data[key] = JSON.stringify(names);
  }
  const wanted: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
  await bootstrap.ensureAll(resources.configMaps, [wanted], (existing: DeepReadonly<ConfigMap>) => {
    const merged = { ...existing.data };
    for (const [key, value] of Object.entries(data)) merged[key] = merge(key, existing.data?.[key] ?? '', value, now);
    if (Object.keys(data).every((key) => merged[key] === existing.data?.[key])) return undefined;
    return { ...(structuredClone(existing) as ConfigMap), data: merged };
  });
}

function merge(key: string, existing: string, own: string, now: number): string {
  // The usual case, checked every few seconds.
  if (existing === own) return own;
  if (caKeys.includes(key)) return mergeCertificates(existing, own, now);
  const known = parseNames(existing);
  const missing = parseNames(own).filter((name) => !known.includes(name));
  return known.length > 0 && missing.length === 0 ? existing : JSON.stringify([...known, ...missing]);
}

function parseNames(text: string): readonly string[] {
  try {
    const names: unknown = JSON.parse(text);
    return Array.isArray(names) ? names.filter((name) => typeof name === 'string') : [];
  } catch {
    return [];
  }
}

/** Adds missing certificates, and removes those that are unreadable or have expired. */
function mergeCertificates(existing: string, own: string, now: number): string {
  const blocksIn = (text: string): string[] => text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END [^-]+-----/g) ?? [];
  const kept = blocksIn(existing).filter((block) => isValid(block, now));
  const merged = new Set([...kept, ...blocksIn(own)]);
  return [...merged].map((block) => `${block}\n`).join('');
}

function isValid(certificate: string, now: number): boolean {
  try {
    return Date.parse(new X509Certificate(certificate).validTo) > now;
  } catch {
    return false;
  }
}
