import { X509Certificate } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { version } from '#cluster';
import { createProblem, machineRef, type Problem, quote, summarizeAdvice, summarizeWithEvidence } from '#diagnosis';
import { errorMessage, scaleTimeout, systemClock, unlessAborted } from '#machinery';
import { type ProcessStatus, type ServerStatus, type StatusSection } from '#servers-api/operations';
import { keys } from '../../../../composition';
import { type LocalServer } from '../local-server';
import { type ModuleStatus } from '../module-status';

interface StatusSource {
  status(): Promise<ModuleStatus> | ModuleStatus;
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
    Promise.all(Object.entries(sources).map(([name, source]) => readSection(self.name, name, source))),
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
    logs: directory.logs,
    sections: Object.fromEntries(sections),
    problems: [
      ...states.flatMap(({ name, problem }) => (problem === undefined ? [] : `${name} is not ready: ${problem}`)),
      ...findCertificateProblems(self.name, certificate, time).map(summarizeWithEvidence),
      ...sections.flatMap(([, section]) => section.problems),
    ],
  };
}

export function findCertificateProblems(
  machine: string,
  { name, expires }: ServerStatus['certificate'],
  now: number,
): Problem[] {
  if (Date.parse(expires) - now >= EXPIRY_WARNING_MS) return [];
  const params = { machine, certificate: name, time: expires };
  return [createProblem('server-certificate-expiring', machineRef(machine), params)];
}

async function readSection(machine: string, name: string, source: StatusSource): Promise<[string, StatusSection]> {
  try {
    return [name, toSection(await unlessAborted(AbortSignal.timeout(SECTION_MS), async () => source.status()))];
  } catch (error) {
    const isLate = error instanceof DOMException && error.name === 'TimeoutError';
    const reason = isLate
      ? `no result in ${SECTION_MS / 1000} s; the store is down or overloaded`
      : errorMessage(error);
    const evidence = quote('error', reason);
    const problem = createProblem('check-failed', machineRef(machine), { machine, part: name }, { evidence });
    return [name, { ...toSection({ lines: [], problems: [problem] }), isUnread: true }];
  }
}

/** Adds the texts that servers and commands of version 0.3.0 read. */
function toSection({ lines, problems, details }: ModuleStatus): StatusSection {
  const [first] = problems;
  return {
    lines,
    causes: problems,
    problems: problems.map((problem) => summarizeWithEvidence(problem)),
    nextStep: first && summarizeAdvice(first),
    isStoreDamaged: problems.some(({ id }) => id === 'store-damaged') || undefined,
    details,
  };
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
