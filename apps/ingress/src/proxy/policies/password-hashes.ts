import { createHash } from 'node:crypto';
import md5Crypt from 'apache-md5';
import { secretsEqual } from '#pki';
import { tryProgram } from '#host';

/** The largest that `htpasswd` accepts. Each step doubles the time, for which the checks of all routes wait. */
const maximumBcryptCost = 17;
const cryptTimeoutMs = 10_000;

/**
 * Whether a password has this hash of an htpasswd file. Rejects if the hash cannot be computed. nginx also accepts all that the system's
 * crypt(3) knows, such as SHA-512 and yescrypt, which no npm package covers: for those a Perl process calls it.
 */
export async function matchesHash(password: string, hash: string): Promise<boolean> {
  const [, cost] = /^\$2[aby]\$(\d\d)\$/.exec(hash) ?? [];
  if (Number(cost) > maximumBcryptCost) throw new Error(`the bcrypt cost ${cost} is above ${maximumBcryptCost}`);
  if (cost !== undefined) return (await import('bcryptjs')).compare(password, hash);
  // apache-md5 takes each character for a byte.
  if (/^\$(apr)?1\$/.test(hash)) return secretsEqual(md5Crypt(Buffer.from(password).toString('latin1'), hash), hash);
  if (hash.startsWith('{SHA}')) return secretsEqual(`{SHA}${sha1(password).toString('base64')}`, hash);
  if (hash.startsWith('{SSHA}')) {
    const salted = Buffer.from(hash.slice(6), 'base64');
    return secretsEqual(sha1(password, salted.subarray(20)).toString('hex'), salted.toString('hex', 0, 20));
  }
  if (hash.startsWith('{PLAIN}')) return secretsEqual(password, hash.slice(7));
  return hash !== '' && secretsEqual(await systemCrypt(password, hash), hash);
}

function sha1(password: string, salt: Buffer = Buffer.alloc(0)): Buffer {
  return createHash('sha1').update(password).update(salt).digest();
}

async function systemCrypt(password: string, hash: string): Promise<string> {
  const script = 'my ($hash, $text) = split /\\n/, join("", <STDIN>), 2; print crypt($text, $hash) // ""';
  const options = { input: `${hash}\n${password}`, limitMs: cryptTimeoutMs };
  const { code, signal, stdout } = await tryProgram('perl', ['-e', script], options);
  if (code === 0) return stdout;
  throw new Error(`perl ended with ${signal ?? `exit code ${code}`} while it computed a password hash`);
}
