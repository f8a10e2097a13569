import { newPersistentVolume, newReplicatedVolume } from './new-volume';
import { replicatedVolumes, volumePools } from './objects';
import { findMalformation, wellFormed } from './schemas';

describe('wellFormed', () => {
  const volume = newReplicatedVolume(newPersistentVolume('v', {}, {}), { claim: 'shop/data', primary: 'a' });
  const withSpec = (change: object): object => ({ ...volume, spec: { ...volume.spec, ...change } });
  const withCopy = (copy: unknown): object => ({ ...volume, status: { copies: { b: copy } } });

  it('keeps the fields of a later version', () => {
    const later = [withSpec({ later: { flag: true } }), withCopy({ generation: 1, primary: 'a', later: 1 })];
    expect(wellFormed(replicatedVolumes, later)).toEqual(later);
  });

  it('fills in the defaults', () => {
    const stripped = [{ ...volume, status: undefined }, withCopy(null), withSpec({ fenced: null, policy: {} })];
    expect(wellFormed(replicatedVolumes, stripped)).toEqual([volume, volume, volume]);
    expect(wellFormed(volumePools, [{}])).toEqual([{ status: { allocatableBytes: 0, unknownVolumes: [] } }]);
  });

  it.each([
    ['.spec is missing', { metadata: volume.metadata }],
    ['.spec.bytes is no valid integer: "1Gi"', withSpec({ bytes: '1Gi' })],
    ['.spec.standbys is no valid array: "b"', withSpec({ standbys: 'b' })],
    ['.spec.lastSwitch.handovers is missing', withSpec({ lastSwitch: { to: 'b' } })],
    ['.status.copies.b.snapshot is no valid string: "x"', withCopy({ generation: 1, primary: 'a', snapshot: 'x' })],
  ])('leaves out only the volume whose %s', (reason, malformed) => {
    expect(wellFormed(replicatedVolumes, [malformed, volume])).toEqual([volume]);
    expect(findMalformation(replicatedVolumes, malformed)).toBe(reason);
  });
});
