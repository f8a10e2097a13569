import { appendTo, isDns1123Label, isDns1123Subdomain } from '#machinery';

/** The hosts for which each namespace may get certificates and answer challenges. */
export class DomainLimits {
  private readonly patterns = new Map<string, string[]>();

  /**
   * @param entries `namespace=host`, `namespace=*.domain` or `namespace=*`. The namespace `*` stands for all. Without entries, nothing is limited.
   * @throws RangeError
   */
  constructor(entries: readonly string[] = []) {
    for (const entry of entries) {
      const [namespace = '', pattern = '', ...rest] = entry.toLowerCase().split('=');
      const isNamespace = namespace === '*' || isDns1123Label(namespace).length === 0;
      const isPattern = pattern === '*' || isDns1123Subdomain(pattern.replace(/^\*\./, '')).length === 0;
      if (!isNamespace || !isPattern || rest.length > 0)
        throw new RangeError(
          `"${entry}" must be a namespace and a domain, as in shop=example.com or shop=*.example.com`,
        );
      appendTo(this.patterns, namespace, pattern);
    }
  }

  /** @param host in lower case. A wildcard is allowed only if all hosts that it stands for are allowed. */
  allows(namespace: string, host: string): boolean {
    const matches = (pattern: string): boolean =>
      pattern.startsWith('*') ? host.endsWith(pattern.slice(1)) : host === pattern;
    return this.patterns.size === 0 || [namespace, '*'].some((name) => this.patterns.get(name)?.some(matches));
  }
}
