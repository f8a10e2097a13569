import { resources } from '#api';
import { systemClock } from '#machinery';
import { releaseAdmission } from './releases';

const written = { 'compose.nestor.dev/digest': '1' };
const facts = { 'compose.nestor.dev/image-facts': JSON.stringify({ postgres: { volumes: ['/data/'] } }) };

function deployment(annotations: object, mountPaths: string[]) {
  const containers = [{ name: 'db', volumeMounts: mountPaths.map((mountPath) => ({ name: 'data', mountPath })) }];
  return { metadata: { name: 'db', annotations }, spec: { template: { spec: { containers } } } };
}

function update(object: object) {
  const resource = { definition: resources.deployments, groupResource: { group: 'apps', resource: 'deployments' } };
  const old = deployment({ ...written, ...facts }, ['/data']);
  const request = { operation: 'UPDATE', resource, name: 'db', subresource: '', object, old };
  return releaseAdmission(systemClock, { list: () => Promise.reject(new Error('an update lists nothing')) }).validate!(
    request as never,
  );
}

it("refuses the update of version 0.3.0 that would take the volume for an image's VOLUME from a service", () => {
  expect(() => update(deployment(written, []))).toThrow(/data of \/data.*0\.4\.0/);
});

it.each([
  ['version 0.3.0, if the file mounts a volume there', written, ['/data']],
  ['a rollback to a release of that version', { ...written, 'compose.nestor.dev/started-by': 'uid' }, []],
  ['an up whose new image has no VOLUME', { ...written, 'compose.nestor.dev/image-facts': '{}' }, []],
  ['another tool', {}, []],
])('accepts the update of %s', (_, annotations, mountPaths) => {
  expect(() => update(deployment(annotations, mountPaths))).not.toThrow();
});
