import { updateProblemsOf } from '../common/strategy.fixture';
import { appArmorPrefix } from './app-armor';
import { pods } from './pods';

const pod = (annotations: object): object => ({
  metadata: { name: 'web', annotations },
  spec: { nodeName: 'n1', containers: [{ name: 'main', image: 'web' }] },
});

it.each([
  [`${appArmorPrefix}main`, 'AppArmor annotations'],
  ['kubernetes.io/config.mirror', 'mirror pod annotation'],
])('refuses to add, change or remove the annotation %s', (key, name) => {
  const old = pod({ [key]: 'runtime/default' });
  const refusal = (verb: string): string[] => [`metadata.annotations[${key}]: Forbidden: may not ${verb} ${name}`];
  expect(updateProblemsOf(pods, pod({}), old)).toEqual(refusal('add'));
  expect(updateProblemsOf(pods, old, pod({}))).toEqual(refusal('remove or update'));
  expect(updateProblemsOf(pods, old, pod({ [key]: 'unconfined' }))).toEqual(refusal('remove or update'));
  expect(updateProblemsOf(pods, old, pod({ [key]: 'runtime/default', other: 'a' }))).toEqual([]);
});
