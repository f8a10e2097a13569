import { parseAction } from './actions';

describe('parseAction', () => {
  it('accepts the options of the command', () => {
    const options = { snapshot: '1h', dryRun: true, accept: ['running-release:shop'] };
    expect(parseAction('volumes/rollback', 'shop', 'db', options)).toMatchObject({ name: 'db', options });
  });

  it.each([
    ['backups', 'shop', '', {}, 'could not find'],
    ['backups/restore', 'shop', 'b', { namespace: 'other' }, 'could not find'],
    ['volumes/discard', 'shop', 'db', {}, 'could not find'],
    ['volumes/snapshot', '', 'db', {}, 'could not find'],
    ['volumes/snapshot', 'shop', 'other/db', {}, 'not the name of a claim'],
    ['volumes/snapshot', 'shop', 'db', [], 'JSON object'],
    ['volumes/snapshot', 'shop', 'db', { dryRun: true }, 'has no option "dryRun"'],
    ['backups/restore', '', 'b', { keyFile: '/key' }, 'has no option "keyFile"'],
    ['backups/restore', '', 'b', { stopped: 'false' }, 'true or false'],
    ['volumes/promote', 'shop', 'db', { dryRun: 'false' }, 'true or false'],
    ['volumes/promote', 'shop', 'db', { to: '' }, 'must be a string'],
    ['volumes/promote', 'shop', 'db', { accept: 'all' }, 'must be a list'],
    ['volumes/promote', 'shop', 'db', { accept: [1] }, 'must be a list'],
    ['volumes/rollback', 'shop', 'db', {}, 'needs the option snapshot'],
    ['volumes/restore', 'shop', 'db', { snapshot: 's' }, 'needs the option as'],
    ['volumes/undelete', 'shop', 'db', { as: 'other/db' }, 'without a namespace'],
  ])('refuses %s in "%s" for "%s" with %j', (type, namespace, name, options, message) => {
    expect(() => parseAction(type, namespace, name, options)).toThrow(message);
  });
});
