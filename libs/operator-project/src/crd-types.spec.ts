import { type CustomResourceDefinition, type JSONSchemaProps } from '#api';
import { generateTypes } from './crd-types';

function crd(group: string, spec: JSONSchemaProps): CustomResourceDefinition {
  const schema = { openAPIV3Schema: { type: 'object', required: ['spec'], properties: { spec } } };
  const versions = [
    { name: 'v1alpha1', served: false, storage: false, schema },
    { name: 'v1beta1', served: true, storage: false, schema },
    { name: 'v1', served: true, storage: true, schema },
  ];
  return { spec: { group, scope: 'Cluster', names: { kind: 'Issuer', plural: 'issuers' }, versions } };
}

test.each<[JSONSchemaProps, string]>([
  [{ type: 'string', enum: ['a', 'b'], nullable: true }, 'spec: "a" | "b" | null;'],
  [{ type: 'array', items: { 'x-kubernetes-int-or-string': true } }, 'spec: Array<number | string>;'],
  [{ type: 'object', additionalProperties: { type: 'integer' } }, 'spec: { [key: string]: number };'],
  [{ type: 'object', properties: { 'ca.crt': { type: 'boolean' } } }, '"ca.crt"?: boolean;'],
  [{ type: 'string', description: 'Matches */*.' }, '/** Matches *\\/*. */'],
])('writes the type of %j', (spec, expected) => {
  expect(generateTypes([crd('example.com', spec)])).toContain(expected);
});

test('names the stored version as the kind, and skips versions that are not served', () => {
  expect(generateTypes([crd('example.com', {})]).match(/(?<=export const )\w+/g)).toEqual(['IssuerV1beta1', 'Issuer']);
});

test('refuses two kinds of one name', () => {
  expect(() => generateTypes([crd('a.example', {}), crd('b.example', {})])).toThrow('generate a file for each');
});
