import { convert, load } from '../../../src/project.fixture';
import { readVariables } from '../state/variables';
import { findVisiblePasswordRisks, listPasswords } from './passwords';
import { withPrivateValues } from './private-values';

/** Converts a service as for servers. Returns the names of the risks, and the container with its variables. */
function deploy(variable: string, keys: object, topLevel: object = {}) {
  const content = { services: { postgres: { image: 'postgres', ...keys } }, ...topLevel };
  const files = { 'compose.yaml': JSON.stringify(content), '.env': variable };
  const passwords = listPasswords(load(files));
  const [plain] = convert(files, { namespace: 'shop', isManaged: false }).services;
  const { workload, objects } = withPrivateValues(plain!, [], passwords);
  return {
    risks: findVisiblePasswordRisks(passwords, [...objects, workload]).map(({ name }) => name),
    container: workload.spec!.template.spec!.containers[0]!,
    variables: Object.fromEntries(readVariables(workload, objects)),
  };
}

describe.each(['sesame', 'open"se"same', 'open\\sesame', 'open$$sesame', 'open$(sesame)', 'open  sesame'])(
  'the password %s',
  (password) => {
    const variable = `PASSWORD='${password}'`;

    it('moves from a command to the Secret', () => {
      expect(deploy(variable, { command: ['serve', '--password=$$${PASSWORD}'] })).toMatchObject({
        risks: [],
        container: { args: ['serve', '--password=$$$(NESTOR_PASSWORD)'] },
        variables: { NESTOR_PASSWORD: [password] },
      });
    });

    it('moves with a health check that a shell runs', () => {
      expect(deploy(variable, { healthcheck: { test: 'ping -a ${PASSWORD}' } })).toMatchObject({
        risks: [],
        container: {
          readinessProbe: {
            exec: { command: ['/bin/sh', '-c', 'eval "${1}${NESTOR_PASSWORD}${2}"', 'sh', 'ping -a ', ''] },
          },
        },
        variables: { NESTOR_PASSWORD: [password] },
      });
    });

    it.each([{ healthcheck: { test: ['CMD', 'ping', '${PASSWORD}'] } }, { labels: { login: 'admin:${PASSWORD}' } }])(
      'is a risk in %j',
      (keys) => {
        expect(deploy(variable, keys).risks).toEqual(['visible-secret:PASSWORD']);
      },
    );

    it('is a risk in a config', () => {
      const configs = { name: { content: 'requirepass ${PASSWORD}' } };
      expect(deploy(variable, { configs: ['name'] }, { configs }).risks).toEqual(['visible-secret:PASSWORD']);
    });

    it('is no risk under environment', () => {
      expect(deploy(variable, { environment: { URL: 'postgres://a:${PASSWORD}@db' } }).risks).toEqual([]);
    });
  },
);

it('finds a password whose quotes were lost when the command was split into words', () => {
  expect(deploy(`PASSWORD='open"se"same'`, { command: 'serve "${PASSWORD}"' }).risks).toEqual([
    'visible-secret:PASSWORD',
  ]);
});

it.each([
  [{ environment: { DB_PASSWORD: 'sesame' }, command: 'serve sesame' }, ['serve', '$(NESTOR_DB_PASSWORD)']],
  [{ command: 'serve --requirepass sesame' }, ['serve', '--requirepass', '$(NESTOR_REQUIREPASS)']],
  [{ command: ['sh', '-c', 'serve --api-key="sesame"'] }, ['sh', '-c', 'serve --api-key="$(NESTOR_API_KEY)"']],
  [{ command: 'serve redis://:sesame@cache' }, ['serve', 'redis://:$(NESTOR_URL_PASSWORD)@cache']],
  [{ command: 'serve --password /run/password' }, ['serve', '--password', '/run/password']],
])('hides a password that the file spells out in %j', (keys, args) => {
  expect(deploy('', keys)).toMatchObject({ risks: [], container: { args } });
});

it.each([
  ['', { environment: { PASSWORD: 'postgres' }, healthcheck: { test: ['CMD', 'ping', '-U', 'postgres'] } }],
  ['', { environment: { DB_USER: 'orders', DB_PASSWORD: 'orders' }, labels: { team: 'orders' } }],
  ['', { environment: { TOKEN_ISSUER: 'login.example' }, labels: { host: 'login.example' } }],
  ['PASSWORD=postgres', { environment: { PASSWORD: '${PASSWORD}' } }],
  ['KEYCLOAK_HOST=login.example', { labels: { host: '${KEYCLOAK_HOST}' } }],
  ['KEY_FILE=/run/secrets/key', { labels: { file: '${KEY_FILE}' } }],
])('finds no risk in %s with %j', (variable, keys) => {
  expect(deploy(variable, keys).risks).toEqual([]);
});
