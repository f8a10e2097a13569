import { program } from './cli';

it('lists every command under a heading, starting with up', () => {
  const help = program().helpInformation();
  expect(help).not.toContain('Commands:');
  expect(help).toMatch(/Run a cluster on this machine:\n {2}up /);
});
