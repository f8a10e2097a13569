// Divides the gate and the long tests into parts, which run on separate machines.
import { type Cost } from './costs';
import { type Job, type Level } from './job';

type Rule = (job: Job) => boolean;

const COMPOSE_SEQUENCES = 'test/engine/compose/differential/sequences.long.ts';
const SERVER_SEQUENCES = 'test/server/sequences/sequences.long.ts';

/** The number of jobs that share a suite's sequences or minutes. The suite computes its share with `shareOf`. */
export const SHARES: Readonly<Record<string, number>> = {
  [COMPOSE_SEQUENCES]: 3,
  [SERVER_SEQUENCES]: 3,
  'test/server/volumes/chaos.long.ts': 2,
  'test/standalone/control-plane/seeds.long.ts': 2,
};

/** Takes the jobs of the suites whose paths start with `test/` and one of the prefixes. */
function under(...prefixes: readonly string[]): Rule {
  return ({ name }) => prefixes.some((prefix) => name.startsWith(`test/${prefix}`));
}

/** One part for each share of a suite: `name-1`, `name-2` and so on. */
function partsOfShares(name: string, path: string): Record<string, Rule> {
  const numbers = Array.from({ length: SHARES[path] ?? 1 }, (_, index) => index + 1);
  return Object.fromEntries(
    numbers.map((number) => [`${name}-${number}`, (job: Job) => job.costName === path && (job.share ?? 1) === number]),
  );
}

/** A job belongs to the first part that takes it. */
const LONG_PART_RULES: Readonly<Record<string, Rule>> = {
  fuzz: ({ name }) => name.endsWith('coverage guidance'),
  unit: ({ work }) => 'project' in work && work.project === 'unit',
  figures: ({ name }) => /(figures|-speed)\.long\.ts$/.test(name),
  ...partsOfShares('compose', COMPOSE_SEQUENCES),
  docker: ({ usesDocker }) => usesDocker === true,
  endurance: under('processes/endurance/', 'server/failover/chaos'),
  growth: under('server/growth/'),
  failover: under('server/failover/'),
  'volumes-chaos': under('server/volumes/chaos'),
  'volumes-faults': under('server/volumes/'),
  ...partsOfShares('sequences', SERVER_SEQUENCES),
  'servers-commands': ({ name }) => /^test\/(server\/.*\.spec\.ts$|standalone\/simulation\/)/.test(name),
  'servers-recovery': under('server/backups', 'server/recovery/', 'server/servers', 'server/ca-rotation'),
  'servers-features': under('server/'),
  processes: under('processes/cluster/', 'engine/network/'),
  store: under('processes/store/', 'processes/chaos/', 'processes/bus/'),
  simulation: under('standalone/control-plane/'),
  explore: under('standalone/test-kit/'),
  'virtual-two': under('virtual/two-machines'),
  'virtual-one': under('virtual/one-server', 'virtual/selinux', 'virtual/upgrade'),
  arm: under('virtual/arm'),
  hosts: under('virtual/'),
  install: ({ isOnline }) => isOnline === true,
  e2e: () => true,
};

export const PARTS: Readonly<Record<Level, readonly string[]>> = {
  quick: [],
  gate: ['gate-1', 'gate-2', 'gate-3', 'gate-4'],
  long: Object.keys(LONG_PART_RULES),
};

/** The part with this name, or all parts with this first word: `compose` selects `compose-1`, `compose-2` and so on. */
export function selectParts(parts: readonly string[], name: string): string[] {
  return parts.filter((part) => part === name || part.startsWith(`${name}-`));
}

export function findLongPart(job: Job): string | undefined {
  return PARTS.long.find((part) => LONG_PART_RULES[part]?.(job));
}

/** What decides how long a job occupies a machine. */
export interface Demand extends Cost {
  readonly name: string;
  readonly runsAlone: boolean;
  readonly usesDocker: boolean;
}

/** Parts are planned for machines of this size, whichever machine plans them, so that all machines agree. */
const PROCESSORS = 2;

/** Gives each job, the dearest first, to the part that then ends first. Returns the part of each job, by the job's name. */
export function divideGate(jobs: readonly Demand[]): Map<string, string> {
  const parts = PARTS.gate.map((name) => ({ name, jobs: [] as Demand[] }));
  const dearestFirst = jobs.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds || (a.name < b.name ? -1 : 1));
  for (const job of dearestFirst) {
    const endWithJob = (part: (typeof parts)[number]): number => estimateSeconds([...part.jobs, job]);
    parts.reduce((best, part) => (endWithJob(part) < endWithJob(best) ? part : best)).jobs.push(job);
  }
  return new Map(parts.flatMap((part) => part.jobs.map(({ name }) => [name, part.name] as const)));
}

/** The least time in which one machine can run the jobs. Jobs on Docker run one after the other. */
export function estimateSeconds(jobs: readonly Demand[]): number {
  const sum = (some: readonly Demand[], field: keyof Cost): number =>
    some.reduce((total, job) => total + job[field], 0);
  const alone = jobs.filter((job) => job.runsAlone);
  const together = jobs.filter((job) => !job.runsAlone);
  const onDocker = together.filter((job) => job.usesDocker);
  const longest = Math.max(0, ...together.map((job) => job.seconds));
  return sum(alone, 'seconds') + Math.max(sum(together, 'cpuSeconds') / PROCESSORS, sum(onDocker, 'seconds'), longest);
}
