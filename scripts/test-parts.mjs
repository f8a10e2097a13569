// Divides the jobs of `npm run test:long` into the parts that test/README.md describes. Split a part that takes more than an hour.

/** Takes the jobs of the suites whose paths start with `test/` and one of the prefixes. */
export function under(...prefixes) {
  return ({ name }) => prefixes.some((prefix) => name.startsWith(`test/${prefix}`));
}

const COMPOSE_SEQUENCES = 'test/engine/compose/differential/sequences.long.ts';
const SERVER_SEQUENCES = 'test/server/sequences/sequences.long.ts';

/** The number of jobs that share a suite's sequences or minutes. The suite computes its share with `shareOf`. */
export const SHARES = {
  [COMPOSE_SEQUENCES]: 3,
  [SERVER_SEQUENCES]: 3,
  'test/server/volumes/chaos.long.ts': 2,
  'test/standalone/control-plane/seeds.long.ts': 2,
};

/** One part for each share of a suite: `name-1`, `name-2` and so on. */
function partsOfShares(name, path) {
  const numbers = Array.from({ length: SHARES[path] }, (_, index) => index + 1);
  const takes = (number) => (job) => job.name.startsWith(path) && (job.share ?? 1) === number;
  return Object.fromEntries(numbers.map((number) => [`${name}-${number}`, takes(number)]));
}

/** A job belongs to the first part that takes it. */
const PARTS = {
  fuzz: ({ name }) => name.endsWith('coverage guidance'),
  unit: ({ project }) => project === 'unit',
  figures: ({ name }) => /(figures|-speed)\.long\.ts$/.test(name),
  ...partsOfShares('compose', COMPOSE_SEQUENCES),
  docker: ({ usesDocker }) => usesDocker,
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
  install: ({ isOnline }) => isOnline,
  e2e: () => true,
};

export const PART_NAMES = Object.keys(PARTS);

/** The part with this name, or all parts with this first word: `compose` selects `compose-1`, `compose-2` and so on. */
export function selectParts(name) {
  return PART_NAMES.filter((part) => part === name || part.startsWith(`${name}-`));
}

export function findPart(job) {
  return PART_NAMES.find((part) => PARTS[part](job));
}
