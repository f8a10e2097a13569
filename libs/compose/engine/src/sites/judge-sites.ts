import { type Site } from './check-sites';

/** The exit code of an `up` whose release runs, and whose new domains only lack their DNS record or certificate. */
const AWAITS_DOMAIN = 3;

export interface SitesVerdict {
  readonly exitCode: 1 | typeof AWAITS_DOMAIN;
  readonly message: string;
}

/** Why `up` has not succeeded although its release has. Undefined if no domain is known to fail. */
export function judgeSites(sites: readonly Site[] = []): SitesVerdict | undefined {
  const open = sites.filter(({ state }) => ['pending', 'blocked', 'unresponsive'].includes(state));
  const broken = open.filter(({ state, isNew }) => state === 'unresponsive' || !isNew);
  if (broken.length > 0) {
    const failures = broken.map(
      ({ host, failure = 'its DNS record or its certificate is missing or wrong' }) =>
        `https://${host} does not respond: ${failure}`,
    );
    const isByRelease = broken.some(({ state, isNew }) => state === 'unresponsive' && !isNew);
    const wayBack = isByRelease
      ? '\nIf this release is the cause, return to the one before with: nestor compose rollback'
      : '';
    return { exitCode: 1, message: `the release is deployed, but ${failures.join('; ')}${wayBack}` };
  }
  if (open.length === 0) return undefined;
  const hosts = open.map(({ host }) => host).join(', ');
  const message = `the release is deployed, but a DNS record or the certificate of ${hosts} is still missing`;
  return { exitCode: AWAITS_DOMAIN, message };
}
