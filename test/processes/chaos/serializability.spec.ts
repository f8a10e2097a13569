import { type Entry, type LedgerInput, type LedgerOperation, type LedgerOutput } from './ledger';
import { type Batch, type Change } from './observer';
import { checkLedger } from './serializability';
import { revisionOrderViolations } from './timeline';

const [a, b] = ['s/a', 's/b'];

function change(revision: number, key: string, value: number, createRevision = revision, version = 1): Change {
  return { revision, key, value, createRevision, version };
}

function entry(key: string, value: number, modRevision: number, createRevision = modRevision, version = 1): Entry {
  return { key, value, createRevision, modRevision, version };
}

function operation(input: LedgerInput, output?: Partial<LedgerOutput>, call = 0, end = 1): LedgerOperation {
  if (output === undefined) return { client: 1, input, call, return: Infinity };
  return { client: 1, input, call, return: end, output: { revision: 0, succeeded: true, entries: [], ...output } };
}

/** One transaction writes two keys, and the next changes one and deletes the other. */
const history: readonly Batch[] = [
  { revision: 2, changes: [change(2, a, 1), change(2, b, 2)] },
  { revision: 4, changes: [change(4, a, 3, 2, 2), change(4, b, 0, 0, 0)] },
];
const first: LedgerInput = {
  type: 'move',
  expected: [[a, 0]],
  writes: [
    [a, 1],
    [b, 2],
  ],
};
const second: LedgerInput = {
  type: 'move',
  expected: [
    [a, 2],
    [b, 2],
  ],
  writes: [
    [a, 3],
    [b, 0],
  ],
};
const afterFirst = [entry(a, 1, 2), entry(b, 2, 2)];
const afterSecond = [entry(a, 3, 4, 2, 2)];
const done = [
  operation(first, { revision: 2, entries: afterFirst }),
  operation(second, { revision: 4, entries: afterSecond }),
];

describe('the ledger check', () => {
  it.each<[string, LedgerOperation[]]>([
    ['a correct history', done],
    ['a transaction whose response was lost', [done[0]!, operation(second)]],
    ['a transaction without a response that never happened', [...done, operation({ ...first, writes: [[a, 7]] })]],
    ['a list of the current state', [...done, operation({ type: 'list' }, { revision: 3, entries: afterFirst })]],
    [
      'a list of an old revision',
      [...done, operation({ type: 'list', revision: 2 }, { revision: 5, entries: afterFirst })],
    ],
    [
      'a transaction whose condition failed',
      [...done, operation({ ...second, writes: [[a, 8]] }, { revision: 5, succeeded: false, entries: afterSecond })],
    ],
  ])('accepts %s', (_, operations) => {
    expect(checkLedger(operations, history).violations).toEqual([]);
  });

  it.each<[string, LedgerOperation[], readonly Batch[], string]>([
    ['a change without a request', [done[0]!], history, 'no request for'],
    ['an acknowledged transaction that is missing', done, history.slice(0, 1), 'happened in no revision'],
    [
      'a transaction at another revision than acknowledged',
      [done[0]!, operation(second, { revision: 3, entries: afterFirst })],
      history,
      'happened in 4',
    ],
    [
      'a transaction that was applied although its condition failed',
      [done[0]!, operation(second, { revision: 4, succeeded: false, entries: afterSecond })],
      history,
      'happened in 4',
    ],
    [
      'a transaction that was applied twice',
      done,
      [...history, { revision: 5, changes: [change(5, a, 3, 2, 3)] }],
      'happened in 4 and again in 5',
    ],
    [
      'a transaction that was applied although an expected revision had changed',
      [done[0]!, operation({ ...second, expected: [[b, 1]] })],
      history,
      'although its condition failed',
    ],
    [
      'a transaction that failed although its condition was met',
      [
        ...done,
        operation(
          { type: 'move', expected: [[a, 4]], writes: [[a, 9]] },
          { revision: 4, succeeded: false, entries: afterSecond },
        ),
      ],
      history,
      'failed although',
    ],
    ['a partially applied transaction', done, [history[0]!, { revision: 4, changes: [change(4, a, 3, 2, 2)] }], 'only'],
    [
      'a wrong version of a key',
      done,
      [history[0]!, { revision: 4, changes: [change(4, a, 3, 2, 5), change(4, b, 0, 0, 0)] }],
      'should be',
    ],
    [
      'a list that mixes two states',
      [...done, operation({ type: 'list' }, { revision: 4, entries: [...afterSecond, afterFirst[1]!] })],
      history,
      'at revision 4 the store had',
    ],
    [
      'a wrong list of an old revision',
      [...done, operation({ type: 'list', revision: 2 }, { revision: 4, entries: afterSecond })],
      history,
      'at revision 2 the store had',
    ],
  ])('detects %s', (_, operations, seen, fault) => {
    expect(checkLedger(operations, seen).violations.join('\n')).toContain(fault);
  });
});

describe('the check of revision order', () => {
  const respond = (
    revision: number,
    call: number,
    end: number,
    isChange = false,
  ): Parameters<typeof revisionOrderViolations>[0][number] => ({
    what: `${revision}`,
    call,
    return: end,
    revision,
    isChange,
  });

  it.each([
    ['sequential operations', [respond(2, 0, 1, true), respond(2, 2, 3), respond(3, 4, 5, true)]],
    ['concurrent operations', [respond(3, 0, 9, true), respond(2, 1, 2, true), respond(2, 1, 8)]],
    ['a lost response', [respond(5, 0, Infinity, true), respond(2, 1, 2)]],
  ])('accepts %s', (_, responses) => expect(revisionOrderViolations(responses)).toEqual([]));

  it.each([
    ['a stale read', [respond(3, 0, 1, true), respond(2, 2, 3)]],
    ['reads that go back', [respond(3, 0, 1), respond(2, 2, 3)]],
    ['a change in the past', [respond(3, 0, 1), respond(3, 2, 3, true)]],
    ['a change in the past whose response was lost', [respond(3, 0, 1), respond(2, 2, Infinity, true)]],
  ])('detects %s', (_, responses) => expect(revisionOrderViolations(responses)).toHaveLength(1));
});
