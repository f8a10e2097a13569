import { replicated } from '#volumes/replicated';
import { Shop } from '../engine.fixture';
import { Observer, type ServiceFailure } from './observer';

const earlierLines = Array.from({ length: 20 }, (_, index) => `line ${index + 1}`);

/** Explains the failure of a service whose only pod has exited after logging `lastLine`. */
function explain(kind: 'Job' | 'Deployment', lastLine: string, claims: object[] = []): Promise<ServiceFailure> {
  const volumes = claims.map(() => ({ name: 'data', persistentVolumeClaim: { claimName: 'data' } }));
  const spec = { nodeName: 'one', containers: [{ name: 'app' }], volumes };
  const conditions = [{ type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded' }];
  const object = {
    kind,
    metadata: { namespace: 'shop', name: 'app', uid: 'owner' },
    spec: { template: { spec } },
    status: kind === 'Job' ? { conditions } : {},
  };
  const ownerReferences = [{ kind, name: 'app', uid: 'owner', controller: true }];
  const pod = {
    metadata: { namespace: 'shop', name: 'app-1', ownerReferences },
    spec,
    status: {
      phase: kind === 'Job' ? 'Failed' : 'Running',
      containerStatuses: [
        { name: 'app', restartCount: kind === 'Job' ? 0 : 3, state: { terminated: { exitCode: 1 } } },
      ],
    },
  };
  const lists: Record<string, object[]> = {
    [`${kind.toLowerCase()}s`]: [object],
    pods: [pod],
    persistentvolumeclaims: claims,
  };
  const session = new Shop().session();
  jest.spyOn(session.objects.client, 'raw').mockImplementation(async ({ path }) => {
    const resource = /(\w+)(?:\?|$)/.exec(path)![1]!;
    if (resource === 'log') return [...earlierLines, lastLine].map((line) => `2026-01-01T00:00:00Z ${line}\n`).join('');
    return { metadata: {}, items: lists[resource] ?? [] } as never;
  });
  return new Observer(session, 1000).explain([{ object, message: 'app has failed' }]);
}

const quotedLines = (report: string): string[] => report.match(/(?<=^ {2}log: +)\S.*/gm) ?? [];
const missingTable = '003-price.sql: relation "oders" does not exist';

it('advises to correct a migration that uses a missing table', async () => {
  const { report } = await explain('Job', missingTable);
  expect(report).toMatch(/next: +If this container runs the migrations, correct the one that has failed\./);
});

it.each([
  ['Job', missingTable],
  ['Job', 'boom'],
  ['Deployment', missingTable],
  ['Deployment', 'boom'],
] as const)('quotes the whole end of the log of a %s after a rollback: %s', async (kind, lastLine) => {
  const { report, reportAfterReturn } = await explain(kind, lastLine);
  expect(quotedLines(reportAfterReturn)).toEqual([...earlierLines, lastLine]);
  expect(quotedLines(report)).toHaveLength(3);
});

it('advises to read the log after a rollback only if the pod is still there', async () => {
  expect((await explain('Job', 'boom')).reportAfterReturn).toContain('kubectl logs app-1');
  expect((await explain('Deployment', 'boom')).reportAfterReturn).not.toContain('kubectl logs');
});

it.each([
  ['StandbyBehind', false],
  ['PrimaryLost', true],
])('names a volume with the problem %s as a cause: %s', async (reason, isNamed) => {
  const conditions = [{ type: replicated.claimCondition, status: 'True', reason, message: 'The volume has trouble.' }];
  const claim = { metadata: { namespace: 'shop', name: 'data' }, spec: {}, status: { phase: 'Bound', conditions } };
  expect((await explain('Deployment', 'boom', [claim])).report.includes('The volume has trouble')).toBe(isNamed);
});
