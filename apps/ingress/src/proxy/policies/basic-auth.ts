import { createHmac, randomBytes } from 'node:crypto';
import { Semaphore } from '#machinery';
import { type BasicAuth } from '../../table/routing-table';
import { fieldOf, type Fields } from '../exchange';
import { matchesHash } from './password-hashes';

/** Hashes are slow on purpose, so results are kept, and one is computed at a time: bcrypt takes turns with requests on the event loop. */
const maximumKept = 10_000;
const concurrent = 1;
const maximumWaiting = 200;

/** Checks user names and passwords. Keeps no password, only digests with a key of this process. */
export class PasswordChecker {
  private readonly key = randomBytes(32);
  private readonly known = new Map<string, boolean>();
  private readonly semaphore = new Semaphore(concurrent);
  private waiting = 0;

  /** Responds at once if the same credentials were checked before. Rejects if too many others are waiting. */
  check(fields: Fields, { users }: BasicAuth): boolean | Promise<boolean> {
    const credentials = credentialsOf(fields);
    const hash =
      credentials === undefined || !Object.hasOwn(users, credentials.user) ? undefined : users[credentials.user];
    if (credentials === undefined || hash === undefined) return false;
    const id = createHmac('sha256', this.key).update(`${hash}\n${credentials.password}`).digest('base64');
    return this.known.get(id) ?? this.compute(id, credentials.password, hash);
  }

  private async compute(id: string, password: string, hash: string): Promise<boolean> {
    if (this.waiting >= maximumWaiting) throw new Error('too many passwords are being checked');
    this.waiting++;
    const isValid = await this.semaphore.run(() => matchesHash(password, hash)).finally(() => this.waiting--);
    if (this.known.size >= maximumKept) this.known.clear();
    this.known.set(id, isValid);
    return isValid;
  }
}

function credentialsOf(fields: Fields): { readonly user: string; readonly password: string } | undefined {
  const [, encoded] = /^basic +([\w+/=-]+)$/i.exec(fieldOf(fields, 'authorization') ?? '') ?? [];
  if (encoded === undefined) return undefined;
  const text = Buffer.from(encoded, 'base64').toString('utf8');
  const colon = text.indexOf(':');
  return colon < 0 ? undefined : { user: text.slice(0, colon), password: text.slice(colon + 1) };
}

export function challenge({ realm }: BasicAuth): Fields {
  return ['www-authenticate', `Basic realm="${realm.replace(/["\\]/g, '\\$&')}"`];
}
