// Divides the gate and the long tests into parts, which run on separate machines.
import { type Cost } from './costs';
import { type Level } from './job';
import { countSlots } from './schedule';

const numberParts = (name: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${name}-${index + 1}`);

export const PARTS: Readonly<Record<Level, readonly string[]>> = {
  quick: [],
  gate: numberParts('gate', 4),
  long: numberParts('long', 13),
};

/** What decides how long a job occupies a machine. */
export interface Demand extends Cost {
  readonly name: string;
  readonly runsAlone: boolean;
  readonly usesDocker: boolean;
}

/** Parts are planned for machines of this size, whichever machine plans them, so that all machines agree. */
const PROCESSORS = 2;
const SLOTS = 2 * PROCESSORS;

/**
 * Gives each job, the largest first, to the part that then ends first, or among equals to the one with fewer jobs.
 * @returns the part of each job, by the job's name
 */
export function divideIntoParts(jobs: readonly Demand[], partNames: readonly string[]): Map<string, string> {
  const parts = partNames.map((name) => ({ name, jobs: [] as Demand[] }));
  const largestFirst = jobs.toSorted((a, b) => countSlotSeconds(b) - countSlotSeconds(a) || (a.name < b.name ? -1 : 1));
  for (const job of largestFirst) {
    const endWithJob = (part: (typeof parts)[number]): number => estimateSeconds([...part.jobs, job]);
    const [best] = parts.toSorted((a, b) => endWithJob(a) - endWithJob(b) || a.jobs.length - b.jobs.length);
    best?.jobs.push(job);
  }
  return new Map(parts.flatMap((part) => part.jobs.map(({ name }) => [name, part.name] as const)));
}

/** The least time in which one machine can run the jobs. Their slots, their processor time, Docker or the longest job may limit it. */
export function estimateSeconds(jobs: readonly Demand[]): number {
  const sum = (some: readonly Demand[], measure: (job: Demand) => number): number =>
    some.reduce((total, job) => total + measure(job), 0);
  const alone = jobs.filter((job) => job.runsAlone);
  const together = jobs.filter((job) => !job.runsAlone);
  const onDocker = together.filter((job) => job.usesDocker);
  const limits = [
    sum(together, countSlotSeconds) / SLOTS,
    sum(together, (job) => job.cpuSeconds) / PROCESSORS,
    sum(onDocker, (job) => job.seconds),
    ...together.map((job) => job.seconds),
  ];
  return sum(alone, (job) => job.seconds) + Math.max(...limits);
}

function countSlotSeconds(job: Demand): number {
  return job.seconds * (job.runsAlone ? SLOTS : countSlots(job));
}
