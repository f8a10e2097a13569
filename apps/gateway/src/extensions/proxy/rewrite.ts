import { posix } from 'node:path';
import { type Transform } from 'node:stream';

/** HTML attributes with URLs, by element (HTML 4.01 and 5, index of attributes). */
const urlAttributes: Readonly<Record<string, readonly string[]>> = {
  a: ['href'],
  applet: ['codebase'],
  area: ['href'],
  audio: ['src'],
  base: ['href'],
  blockquote: ['cite'],
  body: ['background'],
  button: ['formaction'],
  command: ['icon'],
  del: ['cite'],
  embed: ['src'],
  form: ['action'],
  frame: ['longdesc', 'src'],
  head: ['profile'],
  html: ['manifest'],
  iframe: ['longdesc', 'src'],
  img: ['longdesc', 'src', 'usemap'],
  input: ['src', 'usemap', 'formaction'],
  ins: ['cite'],
  link: ['href'],
  object: ['classid', 'codebase', 'data', 'usemap'],
  q: ['cite'],
  script: ['src'],
  source: ['src'],
  video: ['poster', 'src'],
};

export interface Place {
  /** The proxy's path for the root of the backend, without a trailing slash. */
  readonly prefix: string;
  /** Host names of the backend: its own, and the one in the client's request. */
  readonly hosts: readonly string[];
}

/** Rewrites a link for the client. Links with an absolute path on the backend lead through the proxy. */
export function rewriteUrl(link: string, { prefix, hosts }: Place): string {
  const match = /^(?:([a-z][a-z0-9+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(.*)$/is.exec(link);
  const [, scheme, host, path = '', rest = ''] = match ?? [];
  if (!path.startsWith('/') || (scheme !== undefined && host === undefined)) return link;
  if (host !== undefined && host !== '' && !hosts.includes(host)) return link;
  if (path === prefix || path.startsWith(`${prefix}/`)) return `${path}${rest}`;
  return `${posix.join(prefix, path)}${rest}`;
}

/** A stream that rewrites the links of an HTML page in UTF-8. */
export async function linkRewriter(place: Place): Promise<Transform> {
  // Loaded on demand, since few clusters need it.
  const { RewritingStream } = await import('parse5-html-rewriting-stream');
  const stream = new RewritingStream();
  stream.on('startTag', (tag, raw) => {
    const names = urlAttributes[tag.tagName];
    const links = tag.attrs.filter(({ name }) => names?.includes(name));
    if (links.length === 0) return stream.emitRaw(raw);
    for (const link of links) link.value = rewriteUrl(link.value, place);
    stream.emitStartTag(tag);
  });
  return stream;
}
