/** The name of a proxied pod, Service or node: `name`, `name:port` or `scheme:name:port`. */
export interface ProxyName {
  readonly scheme: '' | 'http' | 'https';
  readonly name: string;
  /** Port number or, for Services, port name; '' for the default. */
  readonly port: string;
}

const schemes: readonly string[] = ['', 'http', 'https'] satisfies readonly ProxyName['scheme'][];

/** @returns undefined if the text has another form */
export function parseProxyName(text: string): ProxyName | undefined {
  const parts = text.split(':');
  if (parts.length > 3) return undefined;
  const [scheme = '', name = '', port = ''] = parts.length === 3 ? parts : ['', ...parts];
  if (name === '' || !schemes.includes(scheme)) return undefined;
  return { scheme: scheme as ProxyName['scheme'], name, port };
}
