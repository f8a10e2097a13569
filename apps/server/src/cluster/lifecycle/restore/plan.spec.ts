import { planRestore, type RestoreFacts, type RestoreRefusal } from './plan';

const volumes = [{ name: 'pv', node: 'b', claim: 'shop/db', isReplicated: true }];
const backup = { version: '0.2.0', servers: ['a', 'b'], workers: ['w'], volumes };
const base: RestoreFacts = {
  localVolumes: [],
  name: 'new',
  isNameGiven: false,
  version: '0.3.0',
  backup,
  savedAt: '2026-01-01T00:00:00Z',
  address: '10.0.0.1',
  author: 'a',
  gaps: [],
};
const mentioning = (text: string): unknown => expect.arrayContaining([expect.stringContaining(text)]);

describe('planRestore', () => {
  it.each<[string, Partial<RestoreFacts>, object]>([
    ['replaces the server that took the backup', {}, { name: 'a', others: ['b'], workers: ['w'] }],
    ['replaces its namesake', { name: 'b' }, { name: 'b', others: ['a'], keeps: mentioning('shop/db, on b') }],
    ['holds the volumes of other machines', {}, { keeps: mentioning('shop/db, held here until b joins') }],
    ['says that snapshots do not return', {}, { loses: mentioning('snapshots of replicated volumes') }],
    ['names what the backup lacks', { gaps: ['lacks the volume x'] }, { loses: mentioning('lacks the volume x') }],
  ])('%s', (_, change, expected) => {
    expect(planRestore({ ...base, ...change })).toMatchObject({ kind: 'restore', ...expected });
  });

  it.each<[string, Partial<RestoreFacts>, RestoreRefusal['reason']]>([
    ['a machine with local volumes', { localVolumes: ['/local/1'] }, 'has-volumes'],
    ['a machine with settings', { configFile: '/cluster.yaml' }, 'has-settings'],
    ['a name that the backup lacks', { isNameGiven: true }, 'no-such-server'],
    ['the backup of a later version', { version: '0.1.0' }, 'newer-backup'],
  ])('refuses %s', (_, change, reason) => {
    expect(planRestore({ ...base, ...change })).toMatchObject({ kind: 'refusal', reason });
  });
});
