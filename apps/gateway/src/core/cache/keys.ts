/** `/registry/<group|core>/<resource>/`. */
export function resourceKeyPrefix(group: string, resource: string): string {
  return `/registry/${group === '' ? 'core' : group}/${resource}/`;
}

/** `/registry/<group|core>/<resource>/[<namespace>/]<name>`. */
export function objectKey(prefix: string, namespace: string, name: string): string {
  return `${namespacePrefix(prefix, namespace)}${keyBytes(name)}`;
}

/** Key prefix of the objects in a namespace; '' stands for cluster scope and for all namespaces. */
export function namespacePrefix(prefix: string, namespace: string): string {
  return namespace === '' ? prefix : `${prefix}${keyBytes(namespace)}/`;
}

/** The first key that does not start with `prefix`. */
export function prefixEnd(prefix: string): string {
  return `${prefix.slice(0, -1)}${String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)}`;
}

const NOT_ASCII = /[^\0-\x7f]/;

/**
 * Encodes text for a store key. Keys are byte strings with one code unit per byte. The encoding is UTF-8, as in
 * upstream's keys.
 */
export function keyBytes(text: string): string {
  return NOT_ASCII.test(text) ? Buffer.from(text, 'utf8').toString('latin1') : text;
}

/** The inverse of `keyBytes`. */
export function keyText(bytes: string): string {
  return NOT_ASCII.test(bytes) ? Buffer.from(bytes, 'latin1').toString('utf8') : bytes;
}
