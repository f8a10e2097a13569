import { type Manifest, type Range, rangeOf, withoutLists } from './manifests';

interface SecretLike {
  apiVersion?: unknown;
  kind?: unknown;
  data?: Record<string, unknown> | null;
}

/**
 * The values in the `data` of Secrets that are not the base64 of a text. Most are plain values in the wrong field: the API takes
 * `newpassword1` for base64, and stores nine bytes that nobody meant.
 * @param original the Secret before the edit. Its values stay as they are
 */
export function findUnencodedValues(
  manifests: readonly Manifest[],
  original: object = {},
): (Range & { field: string })[] {
  const known = Object.values((original as SecretLike).data ?? {});
  return manifests.flatMap(withoutLists).flatMap(({ value, document, path = [] }) => {
    const { apiVersion, kind, data } = (value ?? {}) as SecretLike;
    if (apiVersion !== 'v1' || kind !== 'Secret') return [];
    return Object.entries(data ?? {})
      .filter(([, text]) => typeof text === 'string' && !known.includes(text) && !isEncodedText(text))
      .map(([key]) => ({ ...rangeOf(document, [...path, 'data', key]), field: `data.${key}` }));
  });
}

function isEncodedText(value: string): boolean {
  try {
    const bytes = Uint8Array.from(atob(value), (character) => character.charCodeAt(0));
    return !/[^\P{Cc}\t\n\r]/u.test(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  } catch {
    // It is not base64, or not UTF-8.
    return false;
  }
}
