import { type AuthRequest, type LocalStore } from '../administration';
import { StoreCluster } from './store-cluster.fixture';

let cluster: StoreCluster;
afterEach(() => cluster.close());

const CHANGES: readonly AuthRequest[] = [
  { kind: 'user-add', name: 'root', password: 'secret' },
  { kind: 'user-grant-role', name: 'root', role: 'root' },
  { kind: 'enable' },
];

async function stores(): Promise<LocalStore[]> {
  cluster = await new StoreCluster(3).start();
  return [await cluster.leader(), ...(await cluster.followers())].map(({ store }) => store!);
}

it('accepts a token on every member, whichever issued it', async () => {
  const all = await stores();
  for (const change of CHANGES) await cluster.during(all[0]!.administration.changeAuth(change));
  for (const giver of all) {
    // The issuing member may not have applied that authentication was enabled.
    const token = await cluster.during(giver.administration.authenticate('root', 'secret'));
    for (const { administration } of all) {
      await cluster.during(administration.settleToken(token) ?? Promise.resolve());
      expect(administration.userOf(token)).toBe('root');
    }
  }
  await cluster.during(all[1]!.administration.changeAuth({ kind: 'user-change-password', name: 'root', password: '' }));
  await expect(cluster.during(all[2]!.administration.authenticate('root', 'secret'))).rejects.toThrow(
    'etcdserver: authentication failed, invalid user ID or password',
  );
});

it('does not wait for the log index of a forged token', async () => {
  const all = await stores();
  for (const change of CHANGES) await cluster.during(all[0]!.administration.changeAuth(change));
  for (const { administration } of all) {
    await cluster.during(administration.settleToken('stranger.999999999') ?? Promise.resolve());
    expect(administration.userOf('stranger.999999999')).toBeUndefined();
    expect(administration.settleToken('stranger.1')).toBeUndefined();
  }
});
