import { createSigningKey } from '#pki';
import { Redactor } from './redactor';

describe('Redactor', () => {
  it.each([
    ['postgres://ann:p@ss/word@db:5432/logs', 'postgres://***@db:5432/logs'],
    ['https://db/?password=hunter2&ssl=true', 'https://db/?password=***&ssl=true'],
    ['{"token":"two words","level":30}', '{"token":"***","level":30}'],
    ['"{\\"apiKey\\":\\"hunter2\\"}"', '"{\\"apiKey\\":\\"***\\"}"'],
    ['secretAccessKey: hunter2', 'secretAccessKey: ***'],
    ['authorization: Bearer hunter2hunter2', 'authorization: Bearer ***'],
    ['sent eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhIn0.c2ln.', 'sent ***.'],
    ['join with abcdef.0123456789abcdef now', 'join with *** now'],
    [`seed SA${'B'.repeat(56)}`, 'seed ***'],
  ])('masks the secret in %s', (text, expected) => {
    expect(new Redactor().redact(text)).toBe(expected);
  });

  it('masks a private key as a file, in JSON and in base64', () => {
    const key = createSigningKey();
    const forms = [key, JSON.stringify(key), Buffer.from(key).toString('base64')];
    expect(forms.map((form) => new Redactor().redact(form))).toEqual(['***\n', '"***\\n"', '***']);
  });

  it('masks known values, also where they overlap or are encoded', () => {
    const redactor = new Redactor();
    for (const value of ['open sesame', 'sesame street', 'say "please"', 'true']) redactor.add(value);
    const text = `open sesame street, ${JSON.stringify('say "please"')}, ${btoa('open sesame')}, true`;
    expect(redactor.redact(text)).toBe('***, "***", ***, true');
  });

  it('keeps what a maintainer needs', () => {
    const text = `pulling web@sha256:${'0a'.repeat(32)} for kube-system/coredns failed: secret "db" not found`;
    expect(new Redactor().redact(text)).toBe(text);
  });
});
