import { resources } from '#api';
import { problemsOf, updateProblemsOf } from '../common/strategy.fixture';
import { strategyFor } from '../registry';

const accessModes = ['ReadWriteOnce'];
const refusal = [expect.stringContaining('spec.volumeAttributesClassName: Forbidden')];

it('keeps the attributes class of a claim once it is applied', () => {
  const problems = (name?: string, currentVolumeAttributesClassName?: string): string[] => {
    const claim = (volumeAttributesClassName?: string): object => ({
      spec: { accessModes, resources: { requests: { storage: '1Gi' } }, volumeAttributesClassName },
      status: { phase: 'Bound', currentVolumeAttributesClassName },
    });
    return updateProblemsOf(strategyFor(resources.persistentVolumeClaims), claim('fast'), claim(name));
  };
  expect(problems(undefined, 'fast')).toEqual(refusal);
  expect(problems('', 'fast')).toEqual(refusal);
  expect(problems('slow', 'fast')).toEqual([]);
  expect(problems()).toEqual([]);
});

it('lets the attributes class of a volume change, but not disappear', () => {
  const volume = (volumeAttributesClassName?: string): object => ({
    spec: {
      accessModes,
      capacity: { storage: '1Gi' },
      csi: { driver: 'd', volumeHandle: 'h' },
      volumeAttributesClassName,
    },
  });
  const strategy = strategyFor(resources.persistentVolumes);
  expect(updateProblemsOf(strategy, volume('fast'), volume())).toEqual(refusal);
  expect(updateProblemsOf(strategy, volume('fast'), volume('slow'))).toEqual([]);
});

it('accepts serviceAccountTokenInSecrets only for a driver that requests tokens', () => {
  const problems = (tokenRequests: object[]): string[] =>
    problemsOf(strategyFor(resources.csiDrivers), { spec: { serviceAccountTokenInSecrets: false, tokenRequests } });
  expect(problems([])).toEqual([expect.stringContaining('spec.serviceAccountTokenInSecrets: Invalid value: false')]);
  expect(problems([{ audience: 'vault' }])).toEqual([]);
});
