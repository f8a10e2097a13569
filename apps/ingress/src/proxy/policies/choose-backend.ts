import { type Canary, type WeightedBackend } from '../../table/routing-table';
import { type Expression } from '../../table/expression';
import { cookieOf, fieldOf, type Fields } from '../exchange';

/**
 * The fractional parts of the golden ratio and of the square root of two. The multiples of an irrational number, modulo 1, are spread evenly between
 * 0 and 1, so that the weights already hold for ten requests.
 */
const steps = { backends: 0.618_033_988_749_895, mirrors: 0.414_213_562_373_095 };

/** Chooses by weight. @param count of requests before this one */
export function weighted(backends: readonly WeightedBackend[], count: number): WeightedBackend | undefined {
  if (backends.length < 2) return backends[0];
  const total = backends.reduce((sum, { weight }) => sum + weight, 0);
  let rest = spread(count, 'backends') * total;
  return backends.find(({ weight }) => (rest -= weight) < 0);
}

/** Whether a request is for the canary. @param pattern `headerPattern`, compiled */
export function isForCanary(canary: Canary, pattern: Expression | undefined, fields: Fields, count: number): boolean {
  const { header, headerValue, cookie, weight, totalWeight } = canary;
  const value = header === undefined ? undefined : fieldOf(fields, header);
  if (value !== undefined) {
    if (headerValue !== undefined) {
      if (value === headerValue) return true;
    } else if (pattern !== undefined) {
      if (pattern.test(value)) return true;
    } else if (value === 'always' || value === 'never') return value === 'always';
  }
  const chosen = cookie === undefined ? undefined : cookieOf(fields, cookie);
  if (chosen === 'always' || chosen === 'never') return chosen === 'always';
  return spread(count, 'backends') * totalWeight < weight;
}

/**
 * A number from 0 to 1 for a decision about a request. Each purpose has its own, so that the choice of a mirror does not depend on the choice of the
 * backend.
 */
export function spread(count: number, purpose: keyof typeof steps): number {
  return (count * steps[purpose]) % 1;
}
