import { localPath } from '#volumes';
import { localVolume } from './local-volume';

const node = { metadata: { name: 'n1', annotations: { [localPath.directory]: '/volumes' } } };

it('refuses a claim with a data source instead of giving it an empty volume', () => {
  const claim = { spec: { dataSource: { kind: 'PersistentVolumeClaim', name: 'original' } } };
  expect(() => localVolume(claim, { provisioner: localPath.provisioner }, node)).toThrow(
    'dataSource are not supported',
  );
});

it('passes the mount options of the class on to the node, which reports that it ignores them', () => {
  const storageClass = { provisioner: localPath.provisioner, mountOptions: ['noexec'] };
  expect(localVolume({}, storageClass, node).spec?.mountOptions).toEqual(['noexec']);
});
