import { browserEnvironment, KubernetesClient } from '../kubernetes';
import { ManualClock } from '../kubernetes/environment.fixture';
import { expandClaim } from './expand-claim';

const failure = (resourceVersion: string) => ({ metadata: { resourceVersion }, message: `no room ${resourceVersion}` });

/** The claim has 1Gi, and an expansion to 9Gi has failed. `reaction` is what the provisioner makes of the patch. */
async function expand(size: string, reaction: { capacity?: string; events?: object[] }) {
  let state = { capacity: '1Gi', events: [failure('1')] as object[] };
  const fetch = async (url: string, { method }: RequestInit) => {
    if (method === 'PATCH') state = { ...state, ...reaction };
    const spec = { resources: { requests: { storage: '9Gi' } } };
    const claim = { metadata: { uid: 'u' }, spec, status: { capacity: { storage: state.capacity } } };
    return Response.json(url.includes('/events') ? { items: state.events } : claim);
  };
  const clock = new ManualClock();
  const environment = { ...browserEnvironment(), fetch, clock };
  const result = expandClaim(new KubernetesClient({ environment, csrfToken: () => undefined }), 'shop/data', size);
  await clock.advance(60_000);
  return result;
}

it('succeeds when the claim has its new size, despite an earlier failure', async () => {
  expect(await expand('2Gi', { capacity: '2048Mi' })).toEqual({ state: 'done' });
});

it('fails with the message of the provisioner', async () => {
  const events = [failure('1'), failure('2')];
  expect(await expand('8Gi', { events })).toEqual({ state: 'failed', message: 'no room 2' });
});

it('fails for the size that has failed before', async () => {
  expect(await expand('9Gi', {})).toEqual({ state: 'failed', message: 'no room 1' });
});

it('does not take silence for success', async () => {
  expect(await expand('2Gi', {})).toEqual({ state: 'pending' });
});
