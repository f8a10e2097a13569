import { resources } from '#api';
import { strategyFor } from '#kinds';
import { planDeletion } from './deletion';

const pods = strategyFor(resources.pods);
const noon = Date.parse('2026-01-01T12:00:00Z');
const at = (seconds: number): string => `2026-01-01T12:00:${String(seconds).padStart(2, '0')}Z`;

/** Plans the deletion of a pod on a node and describes the result. */
function outcome(grace: number | undefined, metadata: object): string {
  const pod = { metadata: { name: 'a', ...metadata }, spec: { nodeName: 'n', terminationGracePeriodSeconds: 30 } };
  const options = grace === undefined ? {} : { gracePeriodSeconds: grace };
  const step = planDeletion(pods, pod, options, noon);
  if (step.type === 'pending' || step.type === 'remove') return step.type;
  const { deletionTimestamp, deletionGracePeriodSeconds } = step.metadata;
  return `${step.type} ${deletionTimestamp} ${deletionGracePeriodSeconds}`;
}

describe('planDeletion for a pod', () => {
  const going = { deletionTimestamp: at(30), deletionGracePeriodSeconds: 30 };
  const marked = { deletionTimestamp: at(0), deletionGracePeriodSeconds: 0 };
  const goingForTwenty = { deletionTimestamp: at(10), deletionGracePeriodSeconds: 30 };
  const finalizers = ['example.org/a'];

  it.each([
    ["uses the pod's grace period", undefined, {}, `mark ${at(30)} 30`],
    ['uses the requested grace period', 5, {}, `mark ${at(5)} 5`],
    ['removes the pod at once without a grace period', 0, {}, `mark-and-remove ${at(0)} 0`],
    ['waits for finalizers without a grace period', 0, { finalizers }, `mark ${at(0)} 0`],
    ['ignores a repeated request without a grace period', undefined, going, 'pending'],
    ['does not extend the grace period', 40, going, 'pending'],
    ['shortens the grace period', 5, going, `mark ${at(5)} 5`],
    ['counts a shorter grace period from the first request', 25, goingForTwenty, `mark ${at(5)} 25`],
    ['leaves one second of a shorter grace period that is over', 5, goingForTwenty, `mark ${at(0)} 1`],
    ['does not move the deletion time into the past', 0, goingForTwenty, `mark-and-remove ${at(0)} 0`],
    ['removes the pod when the node agent has stopped it', 0, going, `mark-and-remove ${at(0)} 0`],
    ['completes an interrupted removal', 0, marked, 'remove'],
    ['completes an interrupted removal on any request', undefined, marked, 'remove'],
    ['removes a pod that was marked without a grace period', undefined, { deletionTimestamp: at(0) }, 'remove'],
    ['keeps waiting for finalizers', 0, { ...marked, finalizers }, 'pending'],
  ])('%s', (_, grace, metadata, expected) => {
    expect(outcome(grace, metadata)).toBe(expected);
  });
});
