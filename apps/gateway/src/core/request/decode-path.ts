/**
 * Decodes a percent-encoded path. Bytes that are not UTF-8 become U+FFFD, as in upstream's responses.
 * @returns undefined if a percent sign is not followed by two hexadecimal digits
 */
export function decodePath(path: string): string | undefined {
  if (!path.includes('%')) return path;
  if (/%(?![\dA-Fa-f]{2})/.test(path)) return undefined;
  const encoded = Buffer.from(path, 'utf8').toString('latin1');
  const decoded = encoded.replace(/%([\dA-Fa-f]{2})/g, (_escape, hex: string) =>
    String.fromCharCode(parseInt(hex, 16)),
  );
  return Buffer.from(decoded, 'latin1').toString('utf8');
}
