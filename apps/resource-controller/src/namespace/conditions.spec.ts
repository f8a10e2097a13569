import { deletionConditions, type Findings } from './conditions';

const clean: Findings = { discoveryFailures: [], deletionFailures: [], remaining: new Map(), finalizers: new Map() };

describe('conditions of a terminating namespace', () => {
  it('list remaining objects and finalizers', () => {
    const findings = {
      ...clean,
      remaining: new Map([
        ['pods.', 2],
        ['configmaps.', 1],
      ]),
      finalizers: new Map([['example.com/x', 1]]),
    };
    expect(
      deletionConditions(findings, [], 0).map(({ type, status, message }) => `${type} ${status} ${message}`),
    ).toEqual([
      'NamespaceDeletionDiscoveryFailure False All resources successfully discovered',
      'NamespaceDeletionGroupVersionParsingFailure False All legacy kube types successfully parsed',
      'NamespaceDeletionContentFailure False All content successfully deleted, may be waiting on finalization',
      'NamespaceContentRemaining True Some resources are remaining: configmaps. has 1 resource instances, pods. has 2 resource instances',
      'NamespaceFinalizersRemaining True Some content in the namespace has finalizers remaining: example.com/x in 1 resource instances',
    ]);
  });

  it('keep lastTransitionTime until the status changes', () => {
    const first = deletionConditions({ ...clean, remaining: new Map([['pods.', 2]]) }, [], 1000);
    const second = deletionConditions({ ...clean, remaining: new Map([['pods.', 1]]) }, first, 2000);
    const third = deletionConditions(clean, second, 3000);
    const time = (conditions: typeof first): string | undefined =>
      conditions.find(({ type }) => type === 'NamespaceContentRemaining')?.lastTransitionTime;
    expect([time(second), time(third)]).toEqual(['1970-01-01T00:00:01Z', '1970-01-01T00:00:03Z']);
  });
});
