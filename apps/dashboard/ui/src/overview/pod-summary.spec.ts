import { type Pod } from '../api-types';
import { summarize } from './pod-summary';

it.each([
  ['True', true],
  ['False', false],
])('follows the condition Ready=%s of a pod whose containers were ready', (ready, isReady) => {
  const status = {
    phase: 'Running',
    containerStatuses: [{ ready: true }],
    conditions: [{ type: 'Ready', status: ready }],
  };
  expect(summarize({ metadata: {}, status } as Pod)).toMatchObject({ isReady });
});
