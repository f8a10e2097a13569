import { type NodeSelectorRequirement, type NodeSelectorTerm, type PodSpec } from '#api';
import { node } from '#testing';
import { nodeSelectorTermMatcher, requiredNodeAffinity } from './node-affinity';

const n1 = node('n1').labels({ zone: 'a', cores: '8', version: 'v2' }).build();

describe('nodeSelectorTermMatcher', () => {
  const label = (key: string, operator: string, ...values: string[]): NodeSelectorRequirement => ({
    key,
    operator,
    values,
  });

  it.each<[NodeSelectorRequirement, boolean]>([
    [label('zone', 'In', 'a', 'b'), true],
    [label('zone', 'In', 'b'), false],
    [label('other', 'In', 'a'), false],
    [label('zone', 'NotIn', 'b'), true],
    [label('zone', 'NotIn', 'a'), false],
    [label('other', 'NotIn', 'a'), true],
    [label('zone', 'Exists'), true],
    [label('other', 'Exists'), false],
    [label('other', 'DoesNotExist'), true],
    [label('zone', 'DoesNotExist'), false],
    [label('cores', 'Gt', '7'), true],
    [label('cores', 'Gt', '8'), false],
    [label('cores', 'Lt', '10'), true],
    [label('cores', 'Lt', '8'), false],
    [label('version', 'Gt', '1'), false],
    [label('other', 'Lt', '1'), false],
    [label('cores', 'Gt', 'x'), false],
    [label('zone', 'Unknown', 'a'), false],
  ])('%j: %s', (requirement, expected) => {
    expect(nodeSelectorTermMatcher({ matchExpressions: [requirement] })(n1)).toBe(expected);
  });

  it('compares integers beyond 2^53 exactly', () => {
    const big = node('n2').labels({ size: '9007199254740993' }).build();
    expect(nodeSelectorTermMatcher({ matchExpressions: [label('size', 'Gt', '9007199254740992')] })(big)).toBe(true);
  });

  it('matches the node name in matchFields', () => {
    const named = (operator: string, name: string): NodeSelectorTerm => ({
      matchFields: [label('metadata.name', operator, name)],
    });
    expect(nodeSelectorTermMatcher(named('In', 'n1'))(n1)).toBe(true);
    expect(nodeSelectorTermMatcher(named('In', 'n2'))(n1)).toBe(false);
    expect(nodeSelectorTermMatcher(named('NotIn', 'n1'))(n1)).toBe(false);
  });

  it('matches nothing without requirements', () => {
    expect(nodeSelectorTermMatcher({})(n1)).toBe(false);
  });
});

describe('requiredNodeAffinity', () => {
  const required = (...nodeSelectorTerms: NodeSelectorTerm[]): PodSpec['affinity'] => ({
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
  });
  const inZone = (zone: string): NodeSelectorTerm => ({
    matchExpressions: [{ key: 'zone', operator: 'In', values: [zone] }],
  });

  it.each<[string, Partial<PodSpec>, boolean]>([
    ['no requirements', {}, true],
    ['a matching node selector', { nodeSelector: { zone: 'a' } }, true],
    ['a node selector that does not match', { nodeSelector: { zone: 'a', cores: '4' } }, false],
    ['one matching affinity term of two', { affinity: required(inZone('b'), inZone('a')) }, true],
    ['no matching affinity term', { affinity: required(inZone('b')) }, false],
    ['a matching affinity but not selector', { nodeSelector: { zone: 'b' }, affinity: required(inZone('a')) }, false],
  ])('%s', (_, spec, expected) => {
    expect(requiredNodeAffinity({ containers: [], ...spec })?.(n1) ?? true).toBe(expected);
  });

  it('has nothing to compile without node selector and affinity', () => {
    expect(requiredNodeAffinity({ containers: [], nodeName: 'n1' })).toBeUndefined();
  });
});
