import { createMemoryStore, StoreError } from '#store';
import { FakeClock } from '#testing';
import { LiveGateways } from './live-gateways';

it('lists a gateway at its next renewal if writing its address has failed', async () => {
  const store = createMemoryStore({ clock: new FakeClock() });
  const own = { address: '192.0.2.1', port: 6443 };
  const gateways = new LiveGateways(store, own);
  const put = jest.spyOn(store, 'put').mockRejectedValueOnce(new StoreError('unavailable', 'no leader'));
  await expect(gateways.renew()).rejects.toThrow('no leader');
  await gateways.renew();
  expect(await gateways.list()).toEqual([own]);
  await gateways.renew();
  expect(put).toHaveBeenCalledTimes(2);
  await store.close();
});
