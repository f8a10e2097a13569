import { hash } from 'node:crypto';
import { isIPv4 } from 'node:net';
import { UserError } from '#machinery';
import {
  type BootstrapToken,
  createBootstrapToken,
  formatBootstrapToken,
  parseBootstrapToken,
  secretsEqual,
} from '#pki';
import { type KeyValueStore } from '#store';

/** All that a machine needs to join as a server. Whoever has it can get the keys of the cluster. */
export interface JoinToken {
  /** Of the servers at the time of its creation. */
  readonly addresses: readonly string[];
  /** `sha256:<hex>` of the CA's public key. */
  readonly caHash: string;
  readonly credential: BootstrapToken;
}

interface StoredToken {
  readonly secretHash: string;
  /** Milliseconds since the epoch. */
  readonly expires: number;
}

const FORMAT = 'nestor1';
/** In the store and not in a Secret, because permission to read Secrets must not lead to the CA's key. */
const PREFIX = '/nestor/server-tokens/';
/** An expired token is kept for this long, so that its holder learns why it is refused. */
const KEEP_EXPIRED_MS = 30 * 86_400_000;

export function formatJoinToken({ addresses, caHash, credential }: JoinToken): string {
  return [FORMAT, addresses.join(','), caHash, formatBootstrapToken(credential)].join(':');
}

/** @throws UserError */
export function parseJoinToken(text: string): JoinToken {
  if (parseBootstrapToken(text) !== undefined)
    throw new UserError('this token is for nestor node join; nestor server token on a server prints one for servers');
  const pattern = new RegExp(`^${FORMAT}:([^:]+):(sha256:[0-9a-f]{64}):(.+)$`);
  const [, list = '', caHash = '', rest = ''] = pattern.exec(text.trim()) ?? [];
  const [addresses, credential] = [list.split(','), parseBootstrapToken(rest)];
  if (credential !== undefined && addresses.every(isIPv4)) return { addresses, caHash, credential };
  throw new UserError('the token is malformed or incomplete; nestor server token on a server prints a new one');
}

/** Stores a new credential, and deletes those that have long expired. */
export async function issueCredential(store: KeyValueStore, now: number, ttlMs: number): Promise<BootstrapToken> {
  const { kvs } = await store.range({ key: PREFIX, rangeEnd: `${PREFIX}~` });
  for (const { key, value } of kvs) if (decode(value).expires < now - KEEP_EXPIRED_MS) await store.deleteRange({ key });
  const credential = createBootstrapToken();
  const stored: StoredToken = { secretHash: hash('sha256', credential.secret), expires: now + ttlMs };
  await store.put({ key: PREFIX + credential.id, value: Buffer.from(JSON.stringify(stored)) });
  return credential;
}

/** @throws UserError if the credential is unknown or has expired */
export async function verifyCredential(store: KeyValueStore, given: string, now: number): Promise<void> {
  const advice = 'nestor server token on a server prints a new one';
  const credential = parseBootstrapToken(given);
  const [found] = credential === undefined ? [] : (await store.range({ key: PREFIX + credential.id })).kvs;
  const stored = found && decode(found.value);
  if (
    credential === undefined ||
    stored === undefined ||
    !secretsEqual(stored.secretHash, hash('sha256', credential.secret))
  )
    throw new UserError(`the cluster does not know this token; ${advice}`);
  if (stored.expires <= now)
    throw new UserError(`the token expired at ${new Date(stored.expires).toISOString()}; ${advice}`);
}

function decode(value: Uint8Array): StoredToken {
  return JSON.parse(Buffer.from(value).toString()) as StoredToken;
}
