import { Shop } from '../engine.fixture';
import { submitRelease } from './submit-release';

jest.mock('./follow-release', () => ({ followRelease: async () => ({ phase: 'Deployed' }) }));

it('prints no plan if it only follows a release that deploys the same', async () => {
  const shop = new Shop();
  const running = {
    metadata: { name: 'shop-1' },
    spec: { fingerprint: 'same' },
    status: { phase: 'Running', number: 1 },
  };
  const plan = ['Plan:', '  migrate runs again with app'];
  await submitRelease(shop.session(), {
    content: { flags: {} },
    fingerprint: 'same',
    releases: [running],
    plan,
  } as never);
  expect(shop.lines).toEqual([expect.stringContaining('Following release 1')]);
});
