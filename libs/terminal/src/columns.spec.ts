import { alignColumns } from './columns';

it('prints control characters in cells as text, and aligns the columns by what it prints', () => {
  const table = alignColumns([
    ['IMAGE', 'STATUS'],
    ['a\x1b[2J\nb', 'Up\x07'],
  ]);
  expect(table.split('\n')).toEqual(['IMAGE           STATUS', 'a\\x1b[2J\\x0ab   Up\\x07']);
});
