import { convert, load } from '../../../src/project.fixture';
import { listPasswords } from '../up/passwords';
import { withPrivateValues } from '../up/private-values';
import { findRecordedPasswordRisks } from './recorded-passwords';

const services = {
  db: { image: 'db', environment: { PASSWORD: '${PASSWORD}' }, healthcheck: { test: 'ping -a ${PASSWORD}' } },
  report: { image: 'report', command: ['send', '${TOKEN}'] },
};

/** The objects that `up` writes. Version 0.4.0 left the passwords in commands. */
function deploy(suffix: string, movesPasswords: boolean) {
  const files = {
    'compose.yaml': JSON.stringify({ services }),
    '.env': `PASSWORD=sesame-${suffix}\nTOKEN=token-${suffix}`,
  };
  const passwords = movesPasswords ? listPasswords(load(files)) : new Map();
  return convert(files, { namespace: 'shop', isManaged: false })
    .services.map((one) => withPrivateValues(one, [], passwords))
    .flatMap(({ workload, objects }) => [workload, ...objects]);
}

const listRisks = (record: object, live: ReturnType<typeof deploy>) =>
  findRecordedPasswordRisks({ manifests: [], dependencies: {}, ...record }, live).map(({ name }) => name);

describe('a rollback to a release with passwords in its commands', () => {
  const record = { manifests: deploy('one', false) };

  it('would show them again', () => {
    expect(listRisks(record, deploy('one', true))).toEqual(['visible-secret:PASSWORD', 'visible-secret:TOKEN']);
  });

  it('would bring back those that were replaced', () => {
    expect(listRisks(record, deploy('two', true))).toEqual(['old-secret:PASSWORD', 'old-secret:TOKEN']);
  });

  it('has no risk while they are unchanged, and visible anyway', () => {
    expect(listRisks(record, deploy('one', false))).toEqual([]);
  });
});

it('finds no risk in a release whose passwords are in its Secrets', () => {
  expect(listRisks({ manifests: deploy('one', true), earlierSecrets: [] }, deploy('two', true))).toEqual([]);
});
