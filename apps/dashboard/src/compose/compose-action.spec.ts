import { parseAction } from './compose-action';

const parse = (action: string, body: unknown) => parseAction({ namespace: 'shop', project: 'shop', action }, body);
const variable = { service: 'web', name: 'KEY' };

it.each(['hunter2', '', null])('takes %j as the value of a variable', (value) => {
  expect(parse('set-variable', { ...variable, value })).toMatchObject({ ...variable, value, dryRun: false });
});

it('returns to the last release that worked after a cancellation, unless told otherwise', () => {
  expect(parse('cancel', { release: 'shop-1' })).toMatchObject({ rollback: true });
  expect(parse('cancel', { release: 'shop-1', rollback: false })).toMatchObject({ rollback: false });
});

it.each([
  ['set-variable', variable, 'value must be a string, or null'],
  ['set-variable', { ...variable, value: ['hunter2'] }, 'value must be a string, or null'],
  ['set-variable', { ...variable, service: '', value: 'hunter2' }, 'service and name must be'],
  ['set-variable', { ...variable, name: 'KEY=hunter2', value: '' }, 'cannot contain "="'],
  ['set-variable', { ...variable, value: 'hunter2', dryrun: true }, 'the fields are'],
  ['set-variable', { ...variable, value: 'hunter2', dryRun: 'true' }, 'dryRun must be a boolean'],
  ['cancel', {}, 'the name of the Release'],
  ['cancel', { release: 'shop-1', dryRun: true }, 'the fields are release, rollback'],
  ['cancel', { release: 'shop-1', rollback: 'false' }, 'rollback must be a boolean'],
  ['rollback', { release: '1' }, 'needs the number release'],
  ['down', {}, 'the action must be'],
])('refuses %s with %j, and repeats no value', (action, body, message) => {
  expect(() => parse(action, body)).toThrow(message);
  expect(() => parse(action, body)).not.toThrow('hunter2');
});
