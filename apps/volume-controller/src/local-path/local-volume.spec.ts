import { localPath } from '#volumes';
import { localVolume } from './local-volume';

it('refuses a claim with a data source instead of giving it an empty volume', () => {
  const node = { metadata: { name: 'n1', annotations: { [localPath.directory]: '/volumes' } } };
  const claim = { spec: { dataSource: { kind: 'PersistentVolumeClaim', name: 'original' } } };
  expect(() => localVolume(claim, { provisioner: localPath.provisioner }, node)).toThrow(
    'dataSource are not supported',
  );
});
