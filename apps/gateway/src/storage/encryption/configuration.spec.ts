import { SettingsError } from '#process';
import { parseEncryptionConfiguration } from './configuration';

const secret = (bytes: number): string => Buffer.alloc(bytes, 1).toString('base64');
const file = (resources: string): string =>
  `apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n${resources}`;
const one = (resources: string, provider = 'identity: {}'): string =>
  file(`- {resources: [${resources}], providers: [{${provider}}]}`);

describe('an encryption configuration', () => {
  it('has providers by resource', () => {
    const keys = `keys: [{name: a, secret: ${secret(32)}}, {name: b, secret: ${secret(16)}}]`;
    const parsed = parseEncryptionConfiguration(
      file(`- {resources: [secrets, deployments.apps], providers: [{aesgcm: {${keys}}}, {identity: {}}]}
- {resources: ['*.apps'], providers: [{secretbox: {keys: [{name: c, secret: ${secret(32)}}]}}]}
- {resources: [secrets], providers: [{aescbc: {${keys}}}]}`),
    );
    const shown = [...parsed].map(([resource, providers]) => [
      resource,
      providers.map(({ prefix, keys: found }) => `${prefix}${found.map(({ name }) => name).join()}`),
    ]);
    expect(Object.fromEntries(shown)).toEqual({
      'secrets.': ['k8s:enc:aesgcm:v1:a,b', '', 'k8s:enc:aescbc:v1:a,b'],
      'deployments.apps': ['k8s:enc:aesgcm:v1:a,b', ''],
      '*.apps': ['k8s:enc:secretbox:v1:c'],
    });
  });

  it.each([
    [file('  []'), /resources: Required value: at least one resources is required/],
    [`${one('secrets')}\nother: 1`, /unknown field "other"/],
    [one(''), /resources\[0\].resources: Required value/],
    [file('- {resources: [secrets]}'), /resources\[0\].providers: Required value/],
    [
      one('"*"'),
      /resources\[0\].resources\[0\]: Invalid value: "\*": use '\*\.' to encrypt all the resources from core/,
    ],
    [one('Secrets'), /should not contain capital letters/],
    [one('secrets, secrets.'), /cannot be specified multiple times/],
    [one('secrets, "*."'), /overlapping resources/],
    [one('events.events.k8s.io'), /Use 'events' instead/],
    [one('secrets.*'), /across groups is not supported/],
    [
      file(
        '- {resources: ["*.*"], providers: [{identity: {}}]}\n- {resources: [secrets], providers: [{identity: {}}]}',
      ),
      /resource "secrets" is masked by earlier rule "\*\.\*"/,
    ],
    [one('secrets', ''), /does not contain any of the expected providers/],
    [one('secrets', 'identity: {}, aescbc: {}'), /more than one provider/],
    [one('secrets', 'kms: {name: a}'), /providers\[0\].kms: Forbidden: key management services are not supported/],
    [one('secrets', 'aescbc: {keys: []}'), /aescbc.keys: Required value/],
    [one('secrets', 'aescbc: {keys: [{}]}'), /keys\[0\].name: Required value/],
    [one('secrets', 'aescbc: {keys: [{name: a, secret: "?secret?"}]}'), /"REDACTED": secrets must be base64 encoded/],
    [
      one('secrets', `secretbox: {keys: [{name: a, secret: ${secret(16)}}]}`),
      /"REDACTED": secret is not of the expected length, got 16, expected one of \[32\]/,
    ],
  ])('%j is refused', (text, message) => {
    expect(() => parseEncryptionConfiguration(text)).toThrow(SettingsError);
    expect(() => parseEncryptionConfiguration(text)).toThrow(message);
    expect(() => parseEncryptionConfiguration(text)).not.toThrow(/\?secret\?/);
  });
});
