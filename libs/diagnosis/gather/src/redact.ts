import { X509Certificate } from 'node:crypto';
import { type Secret } from '#api';
import { lineBreakMark, type NeededResource, type TlsCertificate } from '#diagnosis';
import { type KubernetesObject } from '#machinery';

type Values = Readonly<Record<string, string>>;
type Item = KubernetesObject & { data?: Values; binaryData?: Values };

/** A longer value of a ConfigMap is a file, not the address of a Service. */
const longestSetting = 256;

const mostNetworkLines = 50;
const networkDirective = /(^|[\s{;])(listen|bind|port|listen_addresses|upstream|resolver|server|\w+_pass)\s/;

/** Of a file, its `#!` line remains, and the directives that say where a server listens and to whom it forwards. */
function reduceSetting(value: string): string {
  if (value.length <= longestSetting) return value;
  const directives = value.split('\n').filter((line) => line.length <= longestSetting && networkDirective.test(line));
  const interpreter = /^#![^\n]{0,80}\n/.exec(value)?.[0] ?? '';
  // A part of the directives would mislead the rules.
  return interpreter + (directives.length <= mostNetworkLines ? directives.join('\n') : '');
}

function reduceSecretValue(encoded: string): string {
  const value = Buffer.from(encoded, 'base64');
  return value.length > 0 && value.indexOf('\n') === value.length - 1 ? lineBreakMark : '';
}

/** An item of a list with its kind, and without what is secret or large. */
export function redact({ apiVersion, kind }: NeededResource, item: Item): KubernetesObject {
  const writers = kind === 'Pod' || kind === 'Event' ? undefined : item.metadata?.managedFields;
  const managedFields = writers
    ?.filter(({ subresource }) => !subresource)
    .map(({ manager, time }) => ({ manager, time }));
  const metadata = { ...item.metadata, managedFields };
  const object = { ...item, apiVersion, kind, metadata };
  if (kind !== 'Secret' && kind !== 'ConfigMap') return object;
  const reduce = kind === 'Secret' ? reduceSecretValue : reduceSetting;
  const entries = Object.entries({ ...item.data, ...item.binaryData });
  const data = Object.fromEntries(entries.map(([key, value]) => [key, reduce(value ?? '')]));
  // kubectl's annotation with the last applied configuration repeats the values.
  const redacted: Item = { ...object, metadata: { ...metadata, annotations: undefined }, data, binaryData: undefined };
  return redacted;
}

/** Undefined if the Secret has no `tls.crt`. */
export function certificateOf({ metadata, data }: Secret): TlsCertificate | undefined {
  const encoded = data?.['tls.crt'];
  if (encoded === undefined) return undefined;
  const secret = { namespace: metadata?.namespace ?? '', secret: metadata?.name ?? '' };
  try {
    const { validTo, subjectAltName, subject = '' } = new X509Certificate(Buffer.from(encoded ?? '', 'base64'));
    const names = subjectAltName?.matchAll(/DNS:([^,\s]+)/g) ?? subject.matchAll(/^CN=(.+)$/gm);
    return { ...secret, notAfter: Date.parse(validTo), hosts: [...names].map(([, host = '']) => host.toLowerCase()) };
  } catch {
    // Without `notAfter`, the rules report the certificate as invalid.
    return { ...secret, hosts: [] };
  }
}
