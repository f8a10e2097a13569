import { type ServerStatus } from '#servers-api/operations';
import { type ClusterStatus } from '../../../server';
import { describeCluster } from './cluster-status';

function server(name: string, ...lines: string[]): ServerStatus {
  return {
    name,
    address: '10.0.0.11',
    version: '1.0.0',
    time: 0,
    startedAt: 0,
    processes: [],
    certificate: { name: 'gateway', expires: '2030-01-01T00:00:00Z' },
    sections: { task: { lines, problems: [] } },
    problems: [],
  };
}

describe('the status of a cluster', () => {
  it.each([
    ['backup', 'ready'],
    ['firewall', 'not ready'],
  ])('shows a server with a problem of its %s as %s', (section, state) => {
    const problems = ['it has failed'];
    const servers = [{ ...server('a'), problems, sections: { [section]: { lines: [], problems } } }];
    const nodes = [{ name: 'a', ready: true, pressure: [] }] as unknown as ClusterStatus['nodes'];
    expect(describeCluster({ healthy: false, problems, servers, nodes })).toMatch(new RegExp(`server +${state} `));
  });

  it('prints what all servers report once, and names the servers that report something else', () => {
    const servers = [
      server('a', 'last backup: none', 'next backup: due now', 'a holds the virtual address'),
      server('b', 'last backup: none', 'next backup: due now'),
      server('c', 'last backup: none', 'next backup: not scheduled'),
    ];
    const text = describeCluster({ healthy: true, problems: [], servers, nodes: [] });
    expect(text.split('\n\n').at(-1)?.split('\n')).toEqual([
      'last backup: none',
      'a, b: next backup: due now',
      'a holds the virtual address',
      'c: next backup: not scheduled',
    ]);
  });
});
