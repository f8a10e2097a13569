import { load, web } from '../project.fixture';

// test/engine/compose/reference.spec.ts compares syntaxes, merging and interpolation with Docker Compose.

describe('mistakes', () => {
  it.each([
    [web('port: [80]'), 'compose.yaml:4: unknown key services.web.port; did you mean "ports"?'],
    [web('constructor: 1'), 'compose.yaml:4: unknown key services.web.constructor'],
    [web('ports:', '- 80', '- 80:eighty'), 'compose.yaml:6: services.web.ports must be [[ADDRESS:]PUBLISHED:]TARGET'],
    [web('ports: 80'), 'compose.yaml:4: services.web.ports must be a list'],
    [web('stop_grace_period: 10'), 'must be a duration such as 10s or 1m30s, not "10"'],
    [web('image: again'), 'compose.yaml:4: invalid YAML: Map keys must be unique'],
    [web('command: echo "open'), 'compose.yaml:4: services.web.command has a quote that is not closed'],
    [web('user: ${WHO:?name the user}'), 'compose.yaml:4: the required variable WHO has no value: name the user'],
    [web('user: ${WHO'), 'compose.yaml:4: ${ is not closed'],
    [web('user: !secret x'), 'compose.yaml:4: unknown tag !secret'],
    [web('user: *who'), 'compose.yaml:4: no anchor &who'],
    [web('labels: &loop { a: *loop }'), 'does an alias contain itself?'],
    [
      web('depends_on:', '- wbe'),
      'compose.yaml:5: services.web depends on wbe, which is not defined; did you mean "web"?',
    ],
    [web('depends_on: [web]'), 'services depend on each other: web -> web'],
    [web('volumes: [data:/data]'), 'compose.yaml:4: services.web.volumes: data is not defined'],
    [web('env_file: absent.env'), /compose.yaml:4: cannot read .*absent.env: it does not exist/],
    [web('extends: web'), 'compose.yaml:4: the service web extends itself'],
    ['include: [compose.yaml]', 'compose.yaml includes itself'],
    ['web:\n  image: web', 'compose.yaml:1: this is the format of version 1'],
    ['services:\n  web:', 'compose.yaml:2: services.web: it needs image or build'],
    ['', 'the project has no services'],
  ])('rejects %j', (file, message) => expect(() => load(file)).toThrow(message));

  it('does not show a broken line of .env, which may have a password', () => {
    expect(() => load({ 'compose.yaml': web(), '.env': 'A=1\nmy password=x' })).toThrow(
      /^.env:2: expected NAME=value, with no spaces in the name$/,
    );
  });

  it('has a note at the line of the anchor from which a key comes', () => {
    expect(load(`x-common: &common\n  ulimits: { nofile: 1 }\n${web('<<: *common', 'user: $WHO')}`).warnings).toEqual([
      'compose.yaml:7: the variable WHO is not set, so it is empty',
      expect.stringContaining('compose.yaml:2: services.web.ulimits has no effect'),
    ]);
  });

  it('has a note about a command that ends at an operator of the shell', () => {
    const { services, warnings } = load(web('command: migrate && serve'));
    expect(services['web']?.command).toEqual(['migrate']);
    expect(warnings).toEqual([expect.stringContaining('it ends before "&"')]);
  });
});

it.each([
  ['CRLF and a byte order mark', (text: string) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
  ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
])('reads files with %s', (_, save) => {
  const files = { 'compose.yaml': save(web('user: $WHO', 'working_dir: |-', '  a', '  b')), '.env': save('WHO=Zoë\n') };
  expect(load(files).services['web']).toMatchObject({ user: 'Zoë', working_dir: 'a\nb' });
});

it('reads brackets and quotes that continue without indentation, as Docker does', () => {
  const { services } = load(web('command: [', 'a,', 'b', ']', 'user: "c', 'd"', 'tty: true'));
  expect(services['web']).toMatchObject({ command: ['a', 'b'], user: 'c d', tty: true });
});

describe('selection', () => {
  const files = {
    'compose.yaml': `${web('depends_on: [db]')}  db: { image: db }\n  tool: { image: tool, profiles: [dev], provider: {} }`,
    'other.yaml': `name: Other\n${web()}`,
    'sub/empty': '',
  };

  it('finds the file in a parent directory, and starts dependencies first', () => {
    expect(load(files, { cwd: 'sub' })).toMatchObject({ name: 'shop', selected: ['db', 'web'] });
  });

  it('checks the services of a profile only when it is active', () => {
    for (const options of [{ profiles: ['dev'] }, { env: { COMPOSE_PROFILES: 'a,dev' } }, { services: ['tool'] }])
      expect(() => load(files, options)).toThrow('services.tool.provider is not supported');
  });

  it('takes files and name from flags, then from variables, then from the file', () => {
    const withEnv = { ...files, '.env': 'COMPOSE_FILE=other.yaml' };
    const env = { COMPOSE_PROJECT_NAME: 'variable' };
    expect(load(withEnv)).toMatchObject({ name: 'other', selected: ['web'] });
    expect(load(withEnv, { env }).name).toBe('variable');
    expect(load(withEnv, { env, projectName: 'flag', files: ['compose.yaml'] })).toMatchObject({
      name: 'flag',
      selected: ['db', 'web'],
    });
  });
});

it('gives the line of an option of the short syntax that has no effect', () => {
  expect(load(web('volumes:', '  - ./a:/a:U')).warnings).toEqual([
    expect.stringMatching(/^compose.yaml:5: .*option "U"/),
  ]);
});

describe('limits', () => {
  const lines = (line: (index: number) => string): string =>
    Array.from({ length: 200 }, (_, index) => line(index)).join('\n');
  const chain = (key: (next: string) => string): string =>
    `services:\n${lines((n) => `  s${n}: { image: a, ${key(`s${n + 1}`)} }`)}\n  s200: { image: a }`;

  it.each([
    ['variables are nested more than 100', web(`user: ${'${X:-'.repeat(10_000)}a${'}'.repeat(10_000)}`)],
    ['variables add more than 1 MiB', { 'compose.yaml': web(), '.env': `A=a\n${lines(() => 'A=$A$A')}` }],
    ['extends is nested more than 100', chain((next) => `extends: ${next}`)],
    ['dependencies are nested more than 100', chain((next) => `depends_on: [${next}]`)],
  ])('reports that %s', (message, files) => {
    expect(() => load(files)).toThrow(message);
  });
});
