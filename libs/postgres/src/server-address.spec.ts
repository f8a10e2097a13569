import { remoteServer } from './server-address';

it('reads the parts of a URL', async () => {
  const server = remoteServer('postgres://anna:p%40ss@db.example:5433/shop');
  await expect(server.address()).resolves.toMatchObject({
    host: 'db.example',
    port: 5433,
    username: 'anna',
    password: 'p@ss',
    database: 'shop',
  });
});

it('connects to a Unix socket', async () => {
  const server = remoteServer('postgres://anna@localhost/shop?host=/run/postgresql');
  await expect(server.address()).resolves.toMatchObject({ host: '/run/postgresql', database: 'shop' });
});

it.each([
  ['', undefined, false],
  ['?sslrootcert=system', undefined, true],
  ['?sslmode=require', undefined, false],
  ['?sslmode=require', 'pem', true],
  ['?sslmode=verify-full', undefined, true],
  ['', 'pem', true],
  ['?sslmode=disable', 'pem', undefined],
])('with %p and the CA %p verifies the certificate: %p', async (query, caPem, verifies) => {
  const { ssl } = await remoteServer(`postgres://db/shop${query}`, { caPem }).address();
  expect(ssl?.rejectUnauthorized).toBe(verifies);
});

it.each(['secret', 'http://user:secret@db', 'postgres://user:secret@db:x', 'postgres://u:secret%@db/x'])(
  'rejects %p without repeating its password',
  (url) => {
    expect(() => remoteServer(url)).toThrow(/^(?!.*secret).*URL of the database/);
  },
);

it('rejects an unknown sslmode', () => {
  expect(() => remoteServer('postgres://db/shop?sslmode=maybe')).toThrow('sslmode must be one of');
});

it.each([
  ['postgres://db/shop', 'db:5432 tls, db:5432'],
  ['postgres://db/shop?sslmode=allow', 'db:5432, db:5432 tls'],
  ['postgresql://a:1,[::1]/shop?ssl=true', 'a:1 tls, ::1:5432 tls'],
  ['postgres://anna@/shop?host=/run/postgresql&port=5433', '/run/postgresql:5433'],
  ['postgres://%2Frun%2Fpostgresql/shop', '/run/postgresql:5432'],
])('tries the addresses of %s in the order of libpq', async (url, expected) => {
  const first = await remoteServer(url).address();
  const all = [first, ...(first.alternatives ?? [])];
  expect(all.map(({ host, port, ssl }) => `${host}:${port}${ssl ? ' tls' : ''}`).join(', ')).toBe(expected);
});

it('takes credentials from the query, where + is no space', async () => {
  const server = remoteServer('postgres://db?user=anna&password=a+b&dbname=shop&keepalives=1');
  const expected = { username: 'anna', password: 'a+b', database: 'shop', ignoredParameters: ['keepalives'] };
  await expect(server.address()).resolves.toMatchObject(expected);
});

it.each([
  ['sslmod=verify-full', 'the parameter sslmod'],
  ['gssencmode=require', 'the parameter gssencmode'],
  ['sslrootcert=/no/such/file', "cannot read the database's sslrootcert"],
])('rejects ?%s', (query, message) => {
  expect(() => remoteServer(`postgres://db/shop?${query}`)).toThrow(message);
});
