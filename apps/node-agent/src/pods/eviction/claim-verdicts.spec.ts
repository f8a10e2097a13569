import { type ClaimDiskState } from '#volumes';
import { claimsToStop, type ClaimUse, nextClaimState } from './claim-verdicts';

/** A claim of 1000 bytes, with as many inodes as bytes. */
function claim(before: number, now: number, state?: ClaimDiskState): ClaimUse {
  const baseline = { usedBytes: before, inodesUsed: before };
  return { sizeBytes: 1000, baseline, used: { usedBytes: now, inodesUsed: now }, state };
}

it.each([
  ['an oversized claim that grows, above the threshold', 900, [claim(0, 900), claim(1000, 1100)], [1]],
  ['no oversized claim that is steady, above the threshold', 900, [claim(2000, 2010)], []],
  ['an oversized claim before one that grows faster', 400, [claim(0, 900), claim(2000, 2000)], [1]],
  ['no pod that cleans up a stopped claim', 400, [claim(2000, 1900, 'StoppedBeyondSize')], []],
  ['a stopped claim that grows again', 400, [claim(2000, 2100, 'StoppedBeyondSize')], [0]],
  ['the fastest of the claims within their size', 400, [claim(800, 950), claim(0, 250)], [1]],
  ['no claim within its size if other files took the space', 400, [claim(800, 900)], []],
])('stops %s', (_, available, claims, expected) => {
  const level = { unit: 'usedBytes', available, threshold: 500, margin: 1000 } as const;
  expect(claimsToStop(claims, level, 1000 - available).map((one) => claims.indexOf(one))).toEqual(expected);
});

it('stops the claim that took the inodes, not an oversized one', () => {
  const level = { unit: 'inodesUsed', available: 400, threshold: 500, margin: 1000 } as const;
  expect(claimsToStop([claim(2000, 2000), claim(0, 600)], level, 600)).toEqual([claim(0, 600)]);
});

it.each([
  [undefined, 2000, true, 'BeyondSize'],
  ['StoppedBeyondSize', 2000, true, 'StoppedBeyondSize'],
  ['StoppedBeyondSize', 2000, false, 'BeyondSize'],
  ['StoppedBeyondSize', 900, true, undefined],
  ['StoppedOnFullDisk', 900, true, 'StoppedOnFullDisk'],
  ['StoppedOnFullDisk', 900, false, undefined],
] as const)('turns the state %s, with %d bytes and a low disk: %s, into %s', (state, used, isLow, next) => {
  expect(nextClaimState(claim(used, used, state), isLow, false)).toBe(next);
});
