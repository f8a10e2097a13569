import { serviceLabel } from '#compose';
import { type ReleaseStatus } from '#compose/releases';
import { isAbandoned } from './abandoned-jobs';
import { withStamp } from './revisions';

const job = withStamp({ kind: 'Job', metadata: { name: 'migrate', labels: { [serviceLabel]: 'migrate' } } }, 'first');

function release(uid: string, status: ReleaseStatus, service = 'migrate') {
  const rollout = { startedAt: '', replaced: [], steps: [{ action: 'start', service, state: 'Done' }] } as const;
  const spec = { project: 'shop', command: 'up', contentDigest: '' };
  return { metadata: { uid }, spec, status: { number: 2, rollout, ...status } };
}

const interrupted = release('first', { phase: 'Interrupted' });

describe('a Job is abandoned', () => {
  it('after a restore has interrupted its release', () => {
    expect(isAbandoned(job, [interrupted], [])).toBe(true);
  });

  it('if its release has failed, and could not write a record', () => {
    const failed = release('first', { phase: 'Failed' });
    expect(isAbandoned(job, [failed], [])).toBe(true);
    expect(isAbandoned(job, [failed], [{ id: 'first', status: 'unfinished' }])).toBe(true);
    expect(isAbandoned(job, [failed], [{ id: 'first', status: 'failed' }])).toBe(false);
  });

  it('until a later release has deployed its service', () => {
    expect(isAbandoned(job, [interrupted, release('second', { phase: 'Failed' })], [])).toBe(true);
    expect(isAbandoned(job, [interrupted, release('second', { phase: 'Deployed' }, 'web')], [])).toBe(true);
    expect(isAbandoned(job, [release('earlier', { phase: 'Deployed' }), interrupted], [])).toBe(true);
    expect(isAbandoned(job, [interrupted, release('second', { phase: 'Deployed' })], [])).toBe(false);
  });

  it('unless it is a worker', () => {
    expect(isAbandoned(job, [release('first', { phase: 'Interrupted', workers: ['migrate'] })], [])).toBe(false);
  });

  it('only if the Release that has started it is known', () => {
    expect(isAbandoned(job, [release('other', { phase: 'Interrupted' })], [])).toBe(false);
  });
});
