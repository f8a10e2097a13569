import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type AddressRanges, freePlanIndex, isRouted, networkPlan } from '#cluster';
import { systemClock, UserError } from '#machinery';
import { type KeyValueStore, openStore, restoreSnapshot } from '#store';
import { type Manifest } from './archive';

/** The keys under which the store has addresses of pods and Services. */
const prefixes = [
  '/nestor/allocations/clusterip/',
  ...['nodes', 'pods', 'services', 'endpoints'].map((name) => `/registry/core/${name}/`),
  '/registry/discovery.k8s.io/endpointslices/',
  ...['ipaddresses', 'servicecidrs', 'networkpolicies'].map((name) => `/registry/networking.k8s.io/${name}/`),
];

/**
 * The ranges of the snapshot, unless something else on this machine uses them, such as the original cluster.
 * @param current the ranges of the cluster that is replaced
 * @param others ranges not to move to
 * @throws UserError if they are in use, and the user has chosen them
 */
export function chooseRanges(
  { ranges, runtime }: Manifest,
  current: AddressRanges | undefined,
  others: readonly AddressRanges[],
): AddressRanges {
  const { clusterCidr } = networkPlan(ranges);
  const isOwn = current !== undefined && networkPlan(current).clusterCidr === clusterCidr;
  if (runtime === 'fake' || isOwn || !isRouted(clusterCidr)) return ranges;
  if (isChosen(ranges)) {
    throw new UserError(
      `the snapshot's clusterCidr ${clusterCidr} is in use on this machine; remove the cluster that has it with nestor down --purge --name NAME`,
    );
  }
  const fits = current !== undefined && !isChosen(current) && current.podPrefix === ranges.podPrefix;
  return { ...ranges, plan: fits ? current.plan : freePlanIndex(undefined, ranges.podPrefix, others) };
}

function isChosen({ clusterCidr, serviceCidr, clusterDns }: AddressRanges): boolean {
  return (clusterCidr ?? serviceCidr ?? clusterDns) !== undefined;
}

/** Rewrites a snapshot of the store, so that its pods and Services have the same places in other ranges. */
export async function moveAddresses(
  file: string,
  scratch: string,
  from: AddressRanges,
  to: AddressRanges,
  note: (message: string) => void,
): Promise<void> {
  const directory = join(scratch, 'store');
  await restoreSnapshot({ file, directory, revisionBump: 0 });
  const store = await openStore({ directory, clock: systemClock });
  try {
    const translate = addressTranslator(from, to);
    for (const prefix of prefixes) await rewrite(store, prefix, translate);
    const download = await store.administration.snapshot();
    await writeFile(file, download.chunks).finally(() => download.close());
  } finally {
    await store.close();
  }
  const [before, after] = [networkPlan(from), networkPlan(to)];
  note(
    `${before.clusterCidr} is in use on this machine, so pods move to ${after.clusterCidr}, and Services from ${before.serviceCidr} to ${after.serviceCidr}`,
  );
}

/** Replaces the addresses in a text. The ranges that Nestor chooses differ only in one number: `10.<n>.…` and `fd00:10:<n>:…`. */
export function addressTranslator(from: AddressRanges, to: AddressRanges): (text: string) => string {
  const [before, after] = [networkPlan(from), networkPlan(to)];
  const numbers = new Map<string, number>();
  for (const range of ['clusterCidr', 'serviceCidr'] as const) {
    const [[, first = 0, , , prefix = 16], [, target = 0]] = [partsOf(before[range]), partsOf(after[range])];
    for (let step = 0; step < 2 ** (16 - prefix); step++) numbers.set(`${first + step}`, target + step);
  }
  return (text) =>
    text.replace(/(?<=(?<![\d.])10\.)\d+(?=\.\d+\.\d)|(?<=fd00:10:)\d+(?=:)/g, (old) => `${numbers.get(old) ?? old}`);
}

function partsOf(cidr: string): number[] {
  return cidr.split(/[./]/).map(Number);
}

async function rewrite(store: KeyValueStore, prefix: string, translate: (text: string) => string): Promise<void> {
  const { kvs } = await store.range({ key: prefix, rangeEnd: `${prefix.slice(0, -1)}0` });
  const changes = kvs.map(async ({ key, value }) => {
    const text = Buffer.from(value).toString('latin1');
    if (text.startsWith('k8s:enc:')) {
      throw new UserError(
        `the snapshot's addresses are in use on this machine, and cannot be changed because ${prefix} is encrypted; remove the cluster that has them with nestor down --purge --name NAME`,
      );
    }
    // Only allocations and IPAddresses are named by an address. A node may have a name that looks like one.
    const newKey = /clusterip|ipaddresses/.test(prefix) ? translate(key) : key;
    if (newKey !== key) await store.deleteRange({ key });
    if (newKey !== key || translate(text) !== text)
      await store.put({ key: newKey, value: Buffer.from(translate(text), 'latin1') });
  });
  await Promise.all(changes);
}
