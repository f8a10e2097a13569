import { EntryError, type EntryMistake, parseEntries } from './entries';

const pem = (label: string, last: string) => `-----BEGIN ${label}-----\nMIIB+/Zz\n${last}\n-----END ${label}-----`;
const certificate = pem('CERTIFICATE', 'c2VjcmV0MTI=');
const key = pem('PRIVATE KEY', 'QQ==');

it.each<[string, string, Record<string, string>]>([
  ['comments and empty lines', 'A=1\n# note\n\n  # B=3\nB=2\n', { A: '1', B: '2' }],
  ['spaces and export', 'A = 1 \nexport B=2\n  export=3', { A: '1', B: '2', export: '3' }],
  ['CRLF and a byte order mark', '\uFEFFA=1\r\nB="2\r\n3"\r\n', { A: '1', B: '2\n3' }],
  [
    'signs inside a value',
    'URL=http://x/?a=b#c\nC=#fff\nP=a"b$c\\n',
    { URL: 'http://x/?a=b#c', C: '#fff', P: 'a"b$c\\n' },
  ],
  ['empty values', 'FOO=\nEMPTY=\nuserKey=""', { FOO: '', EMPTY: '', userKey: '' }],
  ['quotes', `A=" a # b " # note\nB='x\\n"y"'`, { A: ' a # b ', B: 'x\\n"y"' }],
  ['escapes in double quotes', String.raw`A="1\n\"2\"\\ \d"`, { A: '1\n"2"\\ \\d' }],
  ['several lines in quotes', "conf='a=1\n\n# kept\nb=2'\nC=3", { conf: 'a=1\n\n# kept\nb=2', C: '3' }],
  ['a certificate', `tls.crt=${certificate}`, { 'tls.crt': certificate }],
  ['a certificate below its key', `tls.crt=\n${certificate}\n`, { 'tls.crt': `${certificate}\n` }],
  ['a certificate with CRLF', `tls.crt=${certificate.replaceAll('\n', '\r\n')}`, { 'tls.crt': certificate }],
  [
    'a chain and its key',
    `tls.crt=${certificate}\n\n# issuer\n${certificate}\ntls.key=${key}`,
    { 'tls.crt': `${certificate}\n${certificate}\n`, 'tls.key': key },
  ],
])('reads %s', (_, text, entries) => {
  expect(Object.fromEntries(parseEntries(text))).toEqual(entries);
});

it.each<[string, string, EntryMistake, number]>([
  ['a line without a key', 'A=1\nsecond line', 'noEntry', 2],
  ['a certificate without a key', `A=1\n${certificate}`, 'barePem', 2],
  ['YAML', '\nA: 1', 'noEntry', 2],
  ['a key that is there twice', `A=${certificate}\nA=2`, 'duplicate', 5],
  ['an open quote', 'A=1\nB="2\nC=3', 'openQuote', 2],
  ['an open quote before another quoted value', 'A="1\nB="2"', 'openQuote', 1],
  ['text after the closing quote', 'A="1" 2', 'afterQuote', 1],
  ['what may be a comment or a part of the value', 'A=1 # note', 'comment', 1],
  ['a certificate that is cut off', `A=1\nB=${certificate.slice(0, 40)}\nC=${key}`, 'openPem', 2],
  ['base64 below its key', 'TOKEN=\nc2VjcmV0MTI=', 'looseBase64', 2],
  ['base64 in two lines', `TOKEN=${'QUJD'.repeat(19)}\nQUI=`, 'looseBase64', 2],
])('refuses %s, at its line', (_, text, mistake, line) => {
  expect(() => parseEntries(text)).toThrow(new EntryError(mistake, line));
});
