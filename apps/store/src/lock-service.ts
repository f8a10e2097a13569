import { keyBytes, keyOf, type lockService } from '#protocols/etcd';
import { withUnknownErrorCode, claim, concurrencyErrors, waitUntilOldest } from './concurrency';
import { type Member } from './member';
import { type UnaryMethods } from './served-method';

export function lockMethods(member: Member): UnaryMethods<typeof lockService> {
  return withUnknownErrorCode({
    async lock({ name, lease }, call) {
      const { store } = call.caller();
      const mine = await claim(store, keyOf(name), lease, new Uint8Array());
      await waitUntilOldest(store, mine, call.signal);
      const { kvs, revision } = await store.range({ key: mine.key });
      // The lease expired while the claim was waiting.
      if (kvs.length === 0) throw concurrencyErrors.sessionExpired();
      return { header: member.header(revision), key: keyBytes(mine.key) };
    },
    async unlock({ key }, call) {
      const { revision } = await call.caller().store.deleteRange({ key: keyOf(key) });
      return { header: member.header(revision) };
    },
  } satisfies UnaryMethods<typeof lockService>);
}
