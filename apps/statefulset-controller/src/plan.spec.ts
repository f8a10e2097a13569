import { type StatefulSetSpec } from '#api';
import { type RevisionView } from '#controller/revisions';
import { pod, statefulSet } from '#testing';
import { nextSteps } from './plan';
import { type Step } from './situation';
import { labels } from './stateful-set';

const now = Date.parse('2026-01-01T00:01:00Z');
const revision = (name: string): RevisionView => ({
  metadata: { name },
  revision: 1,
  data: { spec: { template: {} } },
});

/** A pod in the given state, at revision `old` or `new`. */
function podIn(state: string, ordinal: number) {
  const [phase = '', age = 'new'] = state.split(' ');
  const name = `web-${ordinal}`;
  const built = pod(name).labels({ [labels.podName]: name, [labels.revision]: age });
  if (phase === 'ready') return built.ready().build();
  if (phase === 'young') return built.ready('2026-01-01T00:00:55Z').build();
  if (phase === 'unready') return built.notReady().build();
  if (phase === 'leaving') return built.ready().terminating().build();
  return built.phase(phase).build();
}

function describeStep(step: Step): string {
  const { metadata } = step.pod;
  return `${step.type} ${metadata?.name}${step.type === 'create' ? ` ${metadata?.labels?.[labels.revision]}` : ''}`;
}

/** @param pods states by ordinal; `-` for a missing pod */
function stepsFor(spec: Partial<StatefulSetSpec>, pods: string[], currentReplicas = 0): string[][] {
  const set = statefulSet('web')
    .with((object) => Object.assign(object.spec!, spec))
    .with((object) => (object.status = { replicas: 0, currentReplicas }))
    .build();
  const byOrdinal = pods.flatMap((state, ordinal) =>
    state === '-' ? [] : [[ordinal, podIn(state, ordinal)] as const],
  );
  const phases = nextSteps({
    set,
    pods: new Map(byOrdinal),
    current: revision('old'),
    update: revision('new'),
    claim: () => undefined,
    now,
  });
  return phases.filter((steps) => steps.length > 0).map((steps) => steps.map(describeStep));
}

type Case = [name: string, spec: Partial<StatefulSetSpec>, pods: string[], expected: string[][]];

const rolling = (rollingUpdate?: { partition?: number; maxUnavailable?: number | string }) => ({
  updateStrategy: { type: 'RollingUpdate', ...(rollingUpdate === undefined ? {} : { rollingUpdate }) },
});

describe('OrderedReady', () => {
  it.each<Case>([
    ['creates the first pod alone', { replicas: 3 }, [], [['create web-0 new']]],
    ['waits until the previous pod is ready', { replicas: 3 }, ['unready'], []],
    ['waits until the previous pod is available', { replicas: 2, minReadySeconds: 10 }, ['young'], []],
    ['creates the next pod', { replicas: 3 }, ['ready'], [['create web-1 new']]],
    ['fills a gap before it continues', { replicas: 3 }, ['ready', '-', 'ready'], [['create web-1 new']]],
    ['waits for a terminating pod', { replicas: 3 }, ['leaving', '-'], []],
    ['deletes a failed pod', { replicas: 2 }, ['ready', 'Failed'], [['delete web-1']]],
    ['deletes a succeeded pod', { replicas: 2 }, ['Succeeded', 'ready'], [['delete web-0']]],
    ['deletes the highest ordinal first', { replicas: 1 }, ['ready', 'ready', 'ready'], [['delete web-2']]],
    ['deletes one pod at a time', { replicas: 1 }, ['ready', 'ready', 'leaving'], []],
    ['does not scale down while a remaining pod is unhealthy', { replicas: 1 }, ['unready', 'ready'], []],
    ['deletes the only unhealthy surplus pod', { replicas: 1 }, ['ready', 'ready', 'unready'], [['delete web-2']]],
    ['waits with several unhealthy surplus pods', { replicas: 1 }, ['ready', 'unready', 'unready'], []],
    ['starts at the first ordinal', { replicas: 2, ordinals: { start: 5 } }, [], [['create web-5 new']]],
    [
      'moves to a new range of ordinals',
      { replicas: 1, ordinals: { start: 1 } },
      ['ready', 'ready'],
      [['delete web-0']],
    ],
    ['does not allocate pods for a huge number of replicas', { replicas: 2147483647 }, [], [['create web-0 new']]],
  ])('%s', (_, spec, pods, expected) => {
    expect(stepsFor(spec, pods)).toEqual(expected);
  });
});

describe('Parallel', () => {
  it.each<Case>([
    ['creates all pods', { replicas: 3 }, ['-', 'unready'], [['create web-0 new', 'create web-2 new']]],
    [
      'deletes all surplus pods',
      { replicas: 1 },
      ['unready', 'ready', 'leaving', 'unready'],
      [['delete web-3', 'delete web-1']],
    ],
    ['replaces failed pods', { replicas: 2 }, ['Failed', 'Failed'], [['delete web-0', 'delete web-1']]],
  ])('%s', (_, spec, pods, expected) => {
    expect(stepsFor({ ...spec, podManagementPolicy: 'Parallel' }, pods)).toEqual(expected);
  });

  it('creates a limited number of pods at a time', () => {
    const [creations] = stepsFor({ replicas: 2147483647, podManagementPolicy: 'Parallel' }, []);
    expect(creations).toHaveLength(500);
  });
});

describe('RollingUpdate', () => {
  const three = { replicas: 3 };
  it.each<Case>([
    [
      'replaces the highest ordinal first',
      { ...three, ...rolling() },
      ['ready old', 'ready old', 'ready old'],
      [['delete web-2']],
    ],
    [
      'continues when the new pod is ready',
      { ...three, ...rolling() },
      ['ready old', 'ready old', 'ready'],
      [['delete web-1']],
    ],
    ['waits for the new pod', { ...three, ...rolling() }, ['ready old', 'ready old', 'unready'], []],
    ['stops at the partition', { ...three, ...rolling({ partition: 2 }) }, ['ready old', 'ready old', 'ready'], []],
    [
      'restores pods below the partition with their revision',
      { ...three, ...rolling({ partition: 2 }) },
      ['ready old', '-', 'ready'],
      [['create web-1 old']],
    ],
    [
      'replaces as many pods as maxUnavailable allows',
      { ...three, ...rolling({ maxUnavailable: 2 }) },
      ['ready old', 'ready old', 'ready old'],
      [['delete web-2'], ['delete web-1']],
    ],
    [
      'rounds maxUnavailable down, but not to 0',
      { ...three, ...rolling({ maxUnavailable: '10%' }) },
      ['ready old', 'ready old', 'ready old'],
      [['delete web-2']],
    ],
    [
      'counts unavailable pods towards maxUnavailable',
      { ...three, podManagementPolicy: 'Parallel', ...rolling({ maxUnavailable: 2 }) },
      ['ready old', 'ready old', 'unready'],
      [['delete web-1']],
    ],
    [
      'replaces unavailable old pods without regard to maxUnavailable',
      { ...three, podManagementPolicy: 'Parallel', ...rolling({ maxUnavailable: 1 }) },
      ['unready old', 'ready old', 'unready old'],
      [['delete web-2', 'delete web-0']],
    ],
    ['scales down before it updates', { replicas: 1, ...rolling() }, ['ready old', 'ready old'], [['delete web-1']]],
    [
      'does nothing with OnDelete',
      { ...three, updateStrategy: { type: 'OnDelete' } },
      ['ready old', 'ready old', 'ready old'],
      [],
    ],
    [
      'creates deleted pods with the new revision with OnDelete',
      { ...three, updateStrategy: { type: 'OnDelete' } },
      ['ready old', '-', 'ready old'],
      [['create web-1 new']],
    ],
  ])('%s', (_, spec, pods, expected) => {
    expect(stepsFor(spec, pods)).toEqual(expected);
  });

  it('without parameters restores pods that have not been updated with their revision', () => {
    expect(stepsFor({ replicas: 3, ...rolling() }, ['-', 'ready old', 'ready'], 1)).toEqual([['create web-0 old']]);
    expect(stepsFor({ replicas: 3, ...rolling() }, ['ready old', '-', 'ready'], 1)).toEqual([['create web-1 new']]);
  });
});
