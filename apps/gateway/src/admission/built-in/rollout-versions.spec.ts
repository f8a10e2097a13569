import { type Deployment, type PodTemplateSpec } from '#api';
import { type Pins, readPins } from '#images/pins';
import { pinRollout, skippedAnnotation } from './rollout-versions';

const app = 'docker.io/library/app:latest';
const idOf = (digit: string): string => `sha256:${digit.repeat(64)}`;
let stored: Deployment | undefined;
let latest: { id: string; uploadedAt: string };
let uploads: number;

beforeEach(() => {
  stored = undefined;
  uploads = 0;
});

function upload(digit: string): void {
  latest = { id: idOf(digit), uploadedAt: new Date(++uploads * 1000).toISOString() };
}

/** Replaces the whole workload, as `kubectl replace` does. */
function write(template: PodTemplateSpec, rollback?: Pins): PodTemplateSpec {
  const generation = Number(stored?.metadata?.generation ?? 0) + 1;
  const workload: Deployment = { metadata: { generation }, spec: { selector: {}, template } };
  pinRollout(workload, stored, new Map([[app, latest]]), rollback);
  stored = workload;
  return workload.spec!.template;
}

function setVariable(value: string, rollback?: Pins): PodTemplateSpec {
  const containers = [{ name: 'main', image: 'app', env: [{ name: 'LEVEL', value }] }];
  return write({ metadata: stored?.spec?.template.metadata, spec: { containers } }, rollback);
}

const running = (): string | undefined => readPins(stored?.spec?.template).get(app)?.at(-1);

function undoSecondUpload(): void {
  upload('1');
  const good = setVariable('a');
  upload('2');
  setVariable('b');
  expect(write(good)).toEqual(good);
}

it('keeps the version of a rollback through further changes', () => {
  undoSecondUpload();
  setVariable('c');
  setVariable('c');
  setVariable('d');
  expect(running()).toBe('1');
});

it.each(['3', '2'])('leaves the version of a rollback when the image %s is uploaded after it', (digit) => {
  undoSecondUpload();
  upload(digit);
  setVariable('c');
  expect(running()).toBe(digit);
  expect(stored?.metadata?.annotations?.[skippedAnnotation]).toBeUndefined();
});

it('gives a waiting upload to the next revision if a rollback has changed no version', () => {
  upload('1');
  const first = setVariable('a');
  setVariable('b');
  upload('2');
  write(first);
  setVariable('c');
  expect(running()).toBe('2');
});

it('returns to the versions of a Helm revision although the template is unchanged', () => {
  upload('2');
  setVariable('a');
  const returned = setVariable('a', new Map([[app, idOf('1')]]));
  expect(running()).toBe('1');
  expect(setVariable('a', new Map([[app, idOf('1')]]))).toEqual(returned);
  setVariable('b');
  expect(running()).toBe('1');
});
