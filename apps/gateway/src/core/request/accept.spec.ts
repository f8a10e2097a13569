import { ApiError } from '#machinery';
import { type Offer, aggregatedDiscoveryEncoding, representation } from './accept';

const protobuf = 'application/vnd.kubernetes.protobuf';
const table = ';as=Table;v=v1;g=meta.k8s.io';
const partial = ';as=PartialObjectMetadata;v=v1;g=meta.k8s.io';

/** The chosen encoding and kind, or the beginning of the error. */
function choose(header: string, offer: Offer): string {
  try {
    const { encoding, as } = representation(header, offer);
    return `${encoding} ${as}`.trim();
  } catch (error) {
    if (error instanceof ApiError) return error.message.slice(0, 19).trim();
    throw error;
  }
}

// The expected values are kube-apiserver's responses.
describe('negotiation of the representation', () => {
  it.each([
    ['', 'json'],
    [`${protobuf},application/json`, 'protobuf'],
    [`${protobuf};q=0.5,application/json`, 'json'],
    [`*/*, ${protobuf}`, 'protobuf'],
    [`*/*;q=0.9, ${protobuf};q=0.1`, 'protobuf'],
    [`${protobuf};q=0`, 'protobuf'],
    [`${protobuf};stream=foo,application/json`, 'json'],
    [`${protobuf}${table},application/json${table}`, 'json Table'],
    [`${protobuf}${table},${protobuf}`, 'protobuf'],
    [protobuf + partial, 'protobuf PartialObjectMetadata'],
    [protobuf + table, 'only the following'],
    [`${protobuf};v=v1`, 'only the following'],
    ['application/*', '406: Not Acceptable'],
    [protobuf.toUpperCase(), '406: Not Acceptable'],
  ])('of a built-in kind for %j is %s', (header, expected) => {
    expect(choose(header, 'built-in')).toBe(expected);
  });

  it.each([
    [`${protobuf}, */*`, 'json'],
    [protobuf + partial, 'protobuf PartialObjectMetadata'],
    [protobuf, 'only the following'],
    ['text/html', 'only the following'],
  ])('of a custom resource for %j is %s', (header, expected) => {
    expect(choose(header, 'custom')).toBe(expected);
  });

  it.each([
    ['application/json;as=APIGroupDiscoveryList;v=v2;g=apidiscovery.k8s.io,application/json', 'json'],
    [`${protobuf};as=APIGroupDiscoveryList;v=v2beta1;g=apidiscovery.k8s.io,${protobuf}`, undefined],
    ['application/json,application/json;as=APIGroupDiscoveryList;v=v2;g=apidiscovery.k8s.io', undefined],
  ])('of discovery for %j is aggregated: %s', (header, expected) => {
    expect(aggregatedDiscoveryEncoding(header)).toBe(expected);
  });
});
