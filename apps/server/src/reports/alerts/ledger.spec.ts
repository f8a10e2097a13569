import { clusterRef, createProblem } from '#diagnosis';
import { type Ledger } from '#servers-api/operations';
import { type Findings } from '../health/findings';
import { mergeLedgers, planChanges } from './ledger';

class Sender {
  private previous: Findings = { found: [], unchecked: [] };

  constructor(
    public ledger: Ledger = { receiver: 'r', createdAt: 0, alerts: [] },
    private now = 1000,
  ) {}

  /** Returns `+id` for each alert that fires, and `-id` for each that is resolved. */
  check(ids: string[], unchecked: string[] = []): string[] {
    const problem = createProblem('backup-overdue', clusterRef('backups'), { time: this.now });
    const current = { found: ids.map((key) => ({ key, problem })), unchecked };
    const alerts = planChanges(this.ledger, this.previous, current, this.now++);
    this.ledger = mergeLedgers(this.ledger, { ...this.ledger, alerts })!;
    this.previous = current;
    return alerts.map(({ id, isResolved }) => `${isResolved ? '-' : '+'}${id}`);
  }

  settle(ids: string[], unchecked: string[] = []): string[] {
    return Array.from({ length: 20 }, () => this.check(ids, unchecked)).flat();
  }
}

it('sends a change once, when two checks in a row agree', () => {
  const sender = new Sender();
  const sent = 'x.xxx.x...xx'.split('').map((mark) => sender.check(mark === 'x' ? ['a'] : [])[0]?.[0] ?? ' ');
  expect(sent.join('')).toBe('   +    -  +');
});

it('does not resolve what it could not check', () => {
  const sender = new Sender();
  sender.settle(['nodes/a', 'store']);
  expect(sender.settle([], ['nodes/'])).toEqual(['-store']);
});

it('resolves the alerts of both sides of a partition once, also with a clock that is behind', () => {
  const [left, right] = [new Sender(), new Sender()];
  left.settle(['a']);
  right.settle(['b']);
  const next = new Sender(mergeLedgers(left.ledger, right.ledger), 0);
  expect(next.settle([])).toEqual(['-a', '-b']);
  next.ledger = mergeLedgers(next.ledger, left.ledger)!;
  expect(next.settle([])).toEqual([]);
});

it('limits the alerts of workloads, and still sends problems of the cluster', () => {
  const sender = new Sender();
  const causes = Array.from({ length: 500 }, (_, index) => `why/${index}`);
  expect(sender.settle(causes)).toHaveLength(200);
  expect(sender.settle([...causes, 'store'])).toEqual(['+store']);
});

it('leaves room for other namespaces when one has many problems', () => {
  const sender = new Sender();
  const causes = Array.from({ length: 500 }, (_, index) => `why/noisy/pod/${index}`);
  expect(sender.settle(causes)).toHaveLength(40);
  expect(sender.settle([...causes, 'why/shop/pod/web'])).toEqual(['+why/shop/pod/web']);
});
