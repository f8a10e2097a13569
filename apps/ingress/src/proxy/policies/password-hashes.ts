import { spawn } from 'node:child_process';
import { createHash, timingSafeEqual } from 'node:crypto';

const alphabet = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
/** Which bytes of the digest each group of four characters has. */
const order = [
  [0, 6, 12],
  [1, 7, 13],
  [2, 8, 14],
  [3, 9, 15],
  [4, 10, 5],
] as const;

/** The largest that `htpasswd` accepts. Each step doubles the time, for which the checks of all routes wait. */
const maximumBcryptCost = 17;
const cryptTimeoutMs = 10_000;

/**
 * Whether a password has this hash of an htpasswd file. For the rarer hashes of crypt(3), such as SHA-512, a Perl process calls the system's
 * library; it gets the password on its standard input. Rejects if the hash cannot be computed.
 */
export async function matchesHash(password: string, hash: string): Promise<boolean> {
  const [, cost] = /^\$2[aby]\$(\d\d)\$/.exec(hash) ?? [];
  if (Number(cost) > maximumBcryptCost) throw new Error(`the bcrypt cost ${cost} is above ${maximumBcryptCost}`);
  if (cost !== undefined) return (await import('bcryptjs')).compare(password, hash);
  if (hash.startsWith('$apr1$')) return isSame(apacheMd5(password, hash.split('$')[2] ?? ''), hash);
  if (hash.startsWith('{SHA}')) return isSame(`{SHA}${sha1(password).toString('base64')}`, hash);
  if (hash.startsWith('{SSHA}')) {
    const salted = Buffer.from(hash.slice(6), 'base64');
    return isSame(sha1(password, salted.subarray(20)).toString('hex'), salted.toString('hex', 0, 20));
  }
  if (hash.startsWith('{PLAIN}')) return isSame(password, hash.slice(7));
  return hash !== '' && isSame(await systemCrypt(password, hash), hash);
}

function sha1(...parts: readonly (string | Buffer)[]): Buffer {
  return digest('sha1', parts);
}

function digest(algorithm: string, parts: readonly (string | Buffer)[]): Buffer {
  const hash = createHash(algorithm);
  for (const part of parts) hash.update(part);
  return hash.digest();
}

function isSame(a: string, b: string): boolean {
  const [first, second] = [Buffer.from(a), Buffer.from(b)];
  return first.length === second.length && timingSafeEqual(first, second);
}

/** The hash of `htpasswd -m`: a thousand rounds of MD5. */
function apacheMd5(password: string, salt: string): string {
  const text = Buffer.from(password);
  const nothing = Buffer.alloc(1);
  let result = digest('md5', [text, salt, text]);
  const parts: (Buffer | string)[] = [text, '$apr1$', salt];
  for (let left = text.length; left > 0; left -= 16) parts.push(result.subarray(0, Math.min(16, left)));
  for (let bits = text.length; bits > 0; bits >>= 1) parts.push((bits & 1) === 1 ? nothing : text.subarray(0, 1));
  result = digest('md5', parts);
  for (let round = 0; round < 1000; round++) {
    const isOdd = (round & 1) === 1;
    const middle = [...(round % 3 === 0 ? [] : [salt]), ...(round % 7 === 0 ? [] : [text])];
    result = digest('md5', [isOdd ? text : result, ...middle, isOdd ? result : text]);
  }
  const at = (index: number): number => result[index] ?? 0;
  const encoded = order.map(([a, b, c]) => encode((at(a) << 16) | (at(b) << 8) | at(c), 4)).join('');
  return `$apr1$${salt}$${encoded}${encode(at(11), 2)}`;
}

function encode(value: number, length: number): string {
  return Array.from({ length }, (_, index) => alphabet[(value >> (6 * index)) & 63]).join('');
}

function systemCrypt(password: string, hash: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const script = 'my ($hash, $text) = split /\\n/, join("", <STDIN>), 2; print crypt($text, $hash) // ""';
    const child = spawn('perl', ['-e', script], { stdio: ['pipe', 'pipe', 'ignore'], timeout: cryptTimeoutMs });
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
    child.once('error', reject).once('close', (code, signal) => {
      if (code === 0) resolve(output);
      else reject(new Error(`perl ended with ${signal ?? `exit code ${code}`} while it computed a password hash`));
    });
    // The process may have ended already.
    child.stdin.on('error', () => undefined).end(`${hash}\n${password}`);
  });
}
