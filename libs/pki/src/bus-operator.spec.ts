import { decode, fromSeed } from '@nats-io/jwt';
import fc from 'fast-check';
import { createBusKey, createBusOperator, issueBusToken } from './bus-operator';

it('signs tokens as the NATS library does, with the key of the given account', async () => {
  const operators = [await createBusOperator('one'), await createBusOperator('other')];
  const { publicKey } = await createBusKey();
  const property = fc.asyncProperty(
    fc.constantFrom(...operators),
    fc.string(),
    async ({ account, accountSeed }, user) => {
      const permissions = { publish: [], subscribe: [] };
      const token = await issueBusToken(accountSeed, { user, publicKey, permissions, expiresAt: 1000 });
      const [header, claims, signature] = token.split('.');
      const expected = fromSeed(Buffer.from(accountSeed)).sign(Buffer.from(`${header}.${claims}`));
      expect(signature).toBe(Buffer.from(expected).toString('base64url'));
      expect(decode(token)).toMatchObject({ iss: account, sub: publicKey });
    },
  );
  await fc.assert(property, { numRuns: 6 });
});
