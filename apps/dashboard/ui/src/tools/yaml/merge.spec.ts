import { formatYamlDocument } from '#yaml-printer';
import { parseManifests } from './manifests';
import { mergeChanges, updateDocument } from './merge';

const container = (name: string, image: string) => ({ name, image });

describe('mergeChanges', () => {
  it('joins changes of different fields', () => {
    const base = { replicas: 1, paused: true, list: [container('a', '1'), container('b', '1')] };
    const mine = { replicas: 2, paused: true, list: [container('a', '2'), container('b', '1')] };
    const theirs = { replicas: 1, list: [container('a', '1'), container('b', '3'), container('c', '1')], x: 1 };
    expect(mergeChanges(base, mine, theirs)).toEqual({
      value: { replicas: 2, list: [container('a', '2'), container('b', '3'), container('c', '1')], x: 1 },
      conflicts: [],
    });
  });

  it('keeps mine where both changed the same field, and says where', () => {
    const base = { spec: { replicas: 1, args: ['a'] } };
    const mine = { spec: { replicas: 2, args: ['b'] } };
    const theirs = { spec: { replicas: 3, args: ['a', 'c'] } };
    const { value, conflicts } = mergeChanges(base, mine, theirs);
    expect(value).toEqual(mine);
    expect(conflicts).toEqual([
      ['spec', 'replicas'],
      ['spec', 'args'],
    ]);
  });
});

it('updates a document and keeps its comments, order and style', () => {
  const text = `# of the shop
kind: ConfigMap
data:
  # settings
  mode: 0644 # octal
  old: x
  b: "2"
list:
  - name: b
    image: "1"
  # the shop
  - name: a
    image: "1"
`;
  const document = parseManifests(text)[0]!.document;
  const list = [container('z', '1'), container('a', '9')];
  updateDocument(document, { data: { b: '2', mode: 0o644, new: 'yes' }, kind: 'ConfigMap', list });
  expect(formatYamlDocument(document)).toBe(`# of the shop
kind: ConfigMap
data:
  # settings
  mode: 0644 # octal
  b: "2"
  new: "yes"
list:
  - name: z
    image: "1"
  # the shop
  - name: a
    image: "9"
`);
});
