import { parseManifests } from './manifests';
import { findUnencodedValues } from './secret-values';

const secret = (value: string, kind = 'Secret') => `apiVersion: v1\nkind: ${kind}\ndata:\n  password: ${value}\n`;
const fieldsIn = (text: string, original?: object) =>
  findUnencodedValues(parseManifests(text), original).map(({ field }) => field);

it.each(['newpassword1', 'not base64!', 'AAEC'])('finds the value %s, at its key', (value) => {
  const text = secret(value);
  expect(findUnencodedValues(parseManifests(text))).toMatchObject([
    { field: 'data.password', from: text.indexOf('password') },
  ]);
});

it('accepts encoded text, other kinds, and binary data that was there before', () => {
  expect(fieldsIn(secret(Buffer.from('密码\n').toString('base64')))).toEqual([]);
  expect(fieldsIn(secret('newpassword1', 'ConfigMap'))).toEqual([]);
  expect(fieldsIn(secret('AAEC'), { data: { password: 'AAEC' } })).toEqual([]);
});
