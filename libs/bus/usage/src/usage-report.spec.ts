import { usageSubject } from './usage-report';

test('every node has a subject of its own that the pattern for all nodes matches', () => {
  const pattern = new RegExp(`^${usageSubject().replaceAll('.', '\\.').replace('*', '[^.*>]+')}$`);
  for (const name of ['node-1', 'node-1.example.com']) expect(usageSubject(name)).toMatch(pattern);
  expect(usageSubject('a')).not.toBe(usageSubject('b'));
});
