import { type ServerStatus } from '#servers-api/operations';
import { ConfigFile } from '../../../../composition';
import { findDifferences, selectPublicValues } from './differences';

function server(name: string, yaml: string): ServerStatus {
  const { values } = new ConfigFile(yaml, 'cluster.yaml');
  const digests = Object.fromEntries([...values].map(([path]) => [path, `digest on ${name}`]));
  const details = { digests, publicValues: selectPublicValues(values), isChanging: false };
  return { name, sections: { settings: { details } } } as unknown as ServerStatus;
}

function listEvidence(...servers: ServerStatus[]): string[] {
  return findDifferences(servers).problems.flatMap(({ evidence }) => evidence.map(({ text }) => text));
}

it('shows the value on each server, and the default where a server has none', () => {
  expect(listEvidence(server('a', ''), server('b', 'backupRetention: 3'), server('c', ''))).toEqual([
    'a, c: 7 (the default)',
    'b: 3',
  ]);
});

it('neither reports nor shows a value that may be a secret', () => {
  const withSecret = server('b', 'bus: nats://user:secret@127.0.0.1:4222');
  expect(JSON.stringify(withSecret)).not.toContain('secret');
  expect(listEvidence(server('a', ''), withSecret)).toEqual(['a: not set', 'b: a value that is not shown']);
});
