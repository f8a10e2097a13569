import { X509Certificate } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { version } from '#cluster';
import { errorMessage, scaleTimeout, systemClock, unlessAborted } from '#machinery';
import {
  type ProcessStatus,
  type ReportedSection,
  type ServerStatus,
  type StatusSection,
} from '#servers-api/operations';
import { keys } from '../../../../composition';
import { type LocalServer } from '../local-server';

interface StatusSource {
  status(): Promise<StatusSection> | StatusSection;
}

export const quotaKey = 'components.store.STORE_QUOTA_BYTES';
const SECTION_MS = scaleTimeout(6_000);
/** Renewal begins ten weeks before the end, so it must have failed. */
const EXPIRY_WARNING_MS = 30 * 86_400_000;

export async function serverStatus(
  { directory, self, config }: LocalServer,
  processes: Promise<readonly ProcessStatus[]>,
  sources: Readonly<Record<string, StatusSource>>,
): Promise<ServerStatus> {
  const [states, certificate, sections] = await Promise.all([
    processes,
    firstToExpire(directory.authority, self.name),
    Promise.all(Object.entries(sources).map(([name, source]) => sectionOf(name, source))),
  ]);
  const time = systemClock.now();
  return {
    name: self.name,
    address: self.address,
    version,
    time,
    startedAt: Math.round(performance.timeOrigin),
    processes: states,
    certificate,
    storeQuotaBytes: Number(config.values.get(quotaKey)?.text ?? keys.get(quotaKey)?.setting.default),
    sections: Object.fromEntries(sections),
    problems: [
      ...states.flatMap(({ name, problem }) => (problem === undefined ? [] : `${name} is not ready: ${problem}`)),
      ...certificateProblems(certificate, time),
      ...sections.flatMap(([, section]) => section.problems),
    ],
  };
}

export function certificateProblems({ name, expires }: ServerStatus['certificate'], now: number): string[] {
  return Date.parse(expires) - now < EXPIRY_WARNING_MS ? [`the certificate ${name} expires at ${expires}`] : [];
}

async function sectionOf(name: string, source: StatusSource): Promise<readonly [string, ReportedSection]> {
  try {
    return [name, await unlessAborted(AbortSignal.timeout(SECTION_MS), async () => source.status())];
  } catch (error) {
    const isLate = error instanceof DOMException && error.name === 'TimeoutError';
    const reason = isLate
      ? `no result in ${SECTION_MS / 1000} s; the store is down or overloaded`
      : errorMessage(error);
    return [name, { lines: [], problems: [`cannot read the status of ${name}: ${reason}`], isUnread: true }];
  }
}

async function firstToExpire(authority: string, node: string): Promise<ServerStatus['certificate']> {
  // The join has copied the certificates of other servers' nodes, which are neither used nor renewed here.
  const isOwn = (file: string): boolean =>
    !file.startsWith('node-') || file === `node-${node}.crt` || file === 'node-controller.crt';
  const files = (await readdir(authority)).filter((file) => file.endsWith('.crt') && isOwn(file));
  const certificates = await Promise.all(
    files.map(async (file) => {
      const { validTo } = new X509Certificate(await readFile(join(authority, file)));
      return { name: file.slice(0, -'.crt'.length), expires: new Date(validTo).toISOString() };
    }),
  );
  return certificates.reduce((first, other) => (other.expires < first.expires ? other : first));
}
