import { convert, load } from '../../../src/project.fixture';
import { reportVisiblePasswords } from './private-values';

/** The variables that get a warning. `convert` gives the objects that older versions applied, with their variables in `env`. */
function warnedAbout(variable: string, keys: object, topLevel: object = {}): string[] {
  const content = { services: { postgres: { image: 'postgres', ...keys } }, ...topLevel };
  const files = { 'compose.yaml': JSON.stringify(content), '.env': variable };
  const { objects, services } = convert(files, { namespace: 'shop', isManaged: false });
  const names: string[] = [];
  reportVisiblePasswords(load(files), [...objects, ...services.map(({ workload }) => workload)], (_, message) => {
    names.push(/the variable (\w+)/.exec(message)?.[1] ?? message);
  });
  return names;
}

describe.each(['sesame', 'open"se"same', 'open\\sesame', 'open$$sesame', 'open$(sesame)', 'open  sesame'])(
  'the password %s',
  (password) => {
    const variable = `PASSWORD='${password}'`;

    it.each([
      { command: ['serve', '--password=${PASSWORD}'] },
      { command: 'serve --password "${PASSWORD}"' },
      { healthcheck: { test: 'ping -a ${PASSWORD}' } },
      { labels: { login: 'admin:${PASSWORD}' } },
    ])('gets a warning in %j', (keys) => {
      expect(warnedAbout(variable, keys)).toEqual(['PASSWORD']);
    });

    it('gets a warning in a config', () => {
      const configs = { name: { content: 'requirepass ${PASSWORD}' } };
      expect(warnedAbout(variable, { configs: ['name'] }, { configs })).toEqual(['PASSWORD']);
    });

    it('gets no warning under environment', () => {
      expect(warnedAbout(variable, { environment: { URL: 'postgres://a:${PASSWORD}@db' } })).toEqual([]);
    });
  },
);

it.each([
  ['PASSWORD=postgres', { environment: { PASSWORD: '${PASSWORD}' } }],
  ['KEYCLOAK_HOST=login.example', { command: ['serve', '${KEYCLOAK_HOST}'] }],
  ['KEY_FILE=/run/secrets/key', { command: ['serve', '${KEY_FILE}'] }],
])('does not note about %s with %j', (variable, keys) => {
  expect(warnedAbout(variable, keys)).toEqual([]);
});
