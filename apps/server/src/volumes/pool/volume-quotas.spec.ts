import { measureDirectory } from '#host';
import { systemClock } from '#machinery';
import { LIVE, replicated } from '#volumes/replicated';
import { type MeasuredSubvolume, VolumeQuotas } from './volume-quotas';

jest.mock('#host', () => ({ measureDirectory: jest.fn(), tryProgram: async () => ({ stdout: '' }) }));

const SIZE = 1_000_000;
let now: number;
let live: MeasuredSubvolume;
let quotas: VolumeQuotas;
/** The quotas that were set, the oldest first. */
let limits: (number | 'none')[];

/** The volume's files take `fileBytes`, and btrfs charges `usedBytes` for them. */
function write(fileBytes: number, usedBytes = fileBytes, inodesUsed = 0): void {
  jest.mocked(measureDirectory).mockResolvedValue({ usedBytes: fileBytes, inodesUsed });
  live = { ...live, usedBytes, changedIn: live.changedIn + 1 };
}

const enforce = (bytes = SIZE): Promise<void> => quotas.enforce('pv', bytes, false);

async function measure(): Promise<void> {
  await enforce();
  await quotas.adapt();
}

beforeEach(() => {
  now = 1_000;
  limits = [];
  live = { id: '256', createdIn: 1, changedIn: 1, usedBytes: 0, exclusiveBytes: 0, limitBytes: undefined };
  jest.spyOn(systemClock, 'monotonic').mockImplementation(() => now);
  jest.mocked(measureDirectory).mockReset();
  quotas = new VolumeQuotas({
    root: '/pool',
    get inventory() {
      return new Map([['pv', new Map([[LIVE, live]])]]);
    },
    path: (...parts) => parts.join('/'),
    limit: async (_volume, _name, limitBytes) => {
      limits.push(limitBytes);
      live = { ...live, limitBytes: limitBytes === 'none' ? undefined : limitBytes };
    },
    readQuotas: async () => new Map([[live.id, [live.usedBytes]]]),
  });
});

it.each([
  ['the size and a fifth as headroom', 500_000, 500_000, 1_200_000],
  ['room for the overwritten blocks that btrfs still charges', 500_000, 800_000, 1_500_000],
  ['no headroom while the files exceed the size', 1_100_000, 1_150_000, 1_050_000],
  ['at most twice the size', 900_000, 1_900_000, 2_000_000],
])('gives a volume %s', async (_, fileBytes, usedBytes, quota) => {
  write(fileBytes, usedBytes);
  await measure();
  expect(live.limitBytes).toBe(quota);
});

it('counts the metadata of files as used, and not as waste', async () => {
  write(0, 512_000, 1_000);
  await measure();
  expect(quotas.describe('pv')).toEqual({ limitBytes: SIZE, usedBytes: 512_000 });
});

it('reports the files as used, unless waste takes more of the reservation', async () => {
  write(500_000, 800_000);
  await measure();
  expect(quotas.describe('pv').usedBytes).toBe(500_000);
  write(500_000, 2_000_000);
  await measure();
  expect(quotas.describe('pv').usedBytes).toBe(SIZE);
});

it('lets a volume that is charged beyond its size write before the first measurement, and reports no usage', async () => {
  write(900_000, 1_500_000);
  await enforce();
  expect(live.limitBytes).toBe(1_700_000);
  expect(quotas.describe('pv')).toEqual({ limitBytes: SIZE });
});

it('allows no write at a size of zero, with a quota of one byte because zero means no limit', async () => {
  write(500_000, 800_000);
  await measure();
  await enforce(0);
  expect(live.limitBytes).toBe(1);
});

it('sets a quota once, and again if the disk has lost it', async () => {
  await enforce();
  await enforce();
  expect(limits).toEqual([1_200_000]);
  live = { ...live, limitBytes: undefined };
  await enforce();
  expect(limits).toEqual([1_200_000, 1_200_000]);
});

it('forgets the waste of a subvolume that a rollback has replaced', async () => {
  write(500_000, 800_000);
  await measure();
  live = { ...live, id: '300', usedBytes: 100_000 };
  expect(quotas.describe('pv')).toEqual({});
  await enforce();
  expect(live.limitBytes).toBe(1_200_000);
});

it('restores the quota after work without one has failed', async () => {
  await enforce();
  await expect(quotas.whileUnlimited('pv', () => Promise.reject(new Error('no mount')))).rejects.toThrow('no mount');
  expect(limits).toEqual([1_200_000, 'none', 1_200_000]);
});

it('measures at once when a quarter of the room below the quota is used', async () => {
  write(500_000);
  await measure();
  write(500_000, 675_000);
  await measure();
  expect(live.limitBytes).toBe(1_200_000);
  write(500_000, 675_001);
  await measure();
  expect(live.limitBytes).toBe(1_375_001);
});

it.each([
  ['a fiftieth of the size after one interval', 20_000, replicated.intervalMs + 1],
  ['a few bytes after 30 s', 100, 30_001],
])('measures a change of %s', async (_, wasteBytes, delayMs) => {
  write(500_000);
  await measure();
  write(500_000, 500_000 + wasteBytes);
  const dueAt = now + delayMs;
  now = dueAt - 1;
  await measure();
  expect(live.limitBytes).toBe(1_200_000);
  now = dueAt;
  await measure();
  expect(live.limitBytes).toBe(1_200_000 + wasteBytes);
});

it('does not walk through the files of an unchanged volume again', async () => {
  write(500_000);
  await measure();
  jest.mocked(measureDirectory).mockClear();
  now += 3_600_000;
  await measure();
  expect(measureDirectory).not.toHaveBeenCalled();
});

it('does not take the files that a pod writes during a measurement for waste', async () => {
  write(800_000);
  jest.mocked(measureDirectory).mockResolvedValueOnce({ usedBytes: 500_000, inodesUsed: 0 });
  await measure();
  expect(live.limitBytes).toBe(1_200_000);
});
