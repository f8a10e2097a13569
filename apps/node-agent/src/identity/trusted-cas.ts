import path from 'node:path';
import { readPrivateFile, writeFileAtomically } from '#host';
import { isIssuedByAny, isVouchedFor, type KeyPair, publicKeyPin } from '#pki';

const bundleFile = 'ca.crt';
/** The key hashes of the CAs that the node has followed to their successors, one in each line. */
const historyFile = 'former-cas';

/** The CA bundle of a node, which changes during a rotation. */
export class TrustedCas {
  private readonly listeners = new Set<() => void>();

  constructor(
    private readonly directory: string,
    public caPem: string,
  ) {}

  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /**
   * Stores the bundle, and uses it from now on. Not for concurrent calls.
   * @throws Error if the trusted CAs do not vouch for it, or it would lock the node out
   */
  async replace(bundle: string, own: KeyPair): Promise<void> {
    if (bundle === this.caPem) return;
    if (!isVouchedFor(bundle, this.caPem)) throw new Error('the bundle has a CA that no trusted CA has signed');
    if (!isIssuedByAny(own.certificatePem, bundle))
      throw new Error("the bundle lacks the CA of the node's certificate");
    const history = new Set([...(await readHistory(this.directory)), publicKeyPin(this.caPem)]);
    await writeFileAtomically(path.join(this.directory, historyFile), [...history].join('\n'));
    await writeFileAtomically(path.join(this.directory, bundleFile), bundle);
    this.caPem = bundle;
    for (const listener of this.listeners) listener();
  }
}

/** The stored bundle, if it has replaced the CA with this key hash. The node's command line may still name that CA. */
export async function readSuccessor(directory: string, pin: string): Promise<string | undefined> {
  return (await readHistory(directory)).includes(pin) ? readPrivateFile(path.join(directory, bundleFile)) : undefined;
}

async function readHistory(directory: string): Promise<string[]> {
  return (await readPrivateFile(path.join(directory, historyFile)))?.split('\n') ?? [];
}
