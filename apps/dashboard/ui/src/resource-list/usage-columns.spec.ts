import { RowView } from './row-view';
import { cellText } from './sort-key';
import { UsageCells } from './usage-columns';

const row = (name: string) => ({ cells: [name], object: { metadata: { namespace: 'shop', name } } });
const metrics = (name: string, ...cpu: string[]) => ({
  ...row(name).object,
  containers: cpu.map((each) => ({ usage: { cpu: each, memory: '1Mi' } })),
});
const rows = ['small', 'new', 'large'].map(row);
const usage = [metrics('small', '250m'), metrics('large', '1', '500000000n')];

it('sums the containers, and sorts by the amount', () => {
  const columns = ['Name', 'CPU', 'Memory'].map((name) => ({
    name,
    type: 'string' as const,
    format: '',
    description: '',
    priority: 0,
  }));
  const sort = { column: 'CPU', isDescending: true };
  const sorted = new RowView().update(new UsageCells().append(rows, usage), columns, { filter: '', sort });
  expect(sorted.map(({ cells }) => cells.map(cellText))).toEqual([
    ['large', '1.5', '2 MiB'],
    ['small', '250m', '1 MiB'],
    ['new', '', ''],
  ]);
});

it('keeps a row while it and the metrics stay the same', () => {
  const cells = new UsageCells();
  expect(cells.append(rows, usage)[0]).toBe(cells.append([...rows], usage)[0]);
});
