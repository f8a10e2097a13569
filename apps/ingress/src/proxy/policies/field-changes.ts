import { type FieldChanges } from '../../table/routing-table';
import { type Fields } from '../exchange';
import { type RoutedRequest } from '../routed-request';

/** Removes and replaces fields, and adds others at the end. */
export function changeFields(fields: Fields, { set, add, remove }: FieldChanges, routed: RoutedRequest): string[] {
  const dropped = new Set([...remove, ...set.map(([name]) => name)]);
  const kept = fields.filter((_, index) => !dropped.has(fields[index - (index % 2)] ?? ''));
  const known = new Map<string, number>();
  for (let index = 0; index < kept.length; index += 2) known.set(kept[index] ?? '', index + 1);
  for (const [name, template] of set) {
    const value = routed.expand(template);
    // nginx omits a field whose variables are empty.
    if (value !== '' || template === '') kept.push(name, value);
  }
  for (const [name, template] of add) {
    const value = routed.expand(template);
    const index = known.get(name);
    // Several values of one field are a list (RFC 9110, section 5.3).
    if (index === undefined || name === 'set-cookie') kept.push(name, value);
    else kept[index] = `${kept[index]},${value}`;
  }
  return kept;
}
