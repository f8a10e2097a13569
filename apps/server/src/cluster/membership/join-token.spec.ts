import { formatBootstrapToken } from '#pki';
import { createMemoryStore, type KeyValueStore } from '#store';
import { systemClock } from '#machinery';
import { formatJoinToken, issueCredential, parseJoinToken, verifyCredential } from './join-token';

const DAY_MS = 86_400_000;

describe('the text of a join token', () => {
  const token = {
    addresses: ['10.0.0.11', '10.0.0.12'],
    caHash: `sha256:${'ab'.repeat(32)}`,
    credential: { id: 'abcdef', secret: '0123456789abcdef' },
  };
  const text = formatJoinToken(token);

  it('has the servers, the pin of the CA and the credential', () => {
    expect(parseJoinToken(`${text}\n`)).toEqual(token);
  });

  it('is refused wherever it is cut off', () => {
    for (let length = 0; length < text.length; length++)
      expect(() => parseJoinToken(text.slice(0, length))).toThrow('malformed or incomplete');
  });

  it("is told from a worker's token", () => {
    expect(() => parseJoinToken('abcdef.0123456789abcdef')).toThrow('this token is for nestor node join');
  });
});

describe('the credential of a join token', () => {
  let store: KeyValueStore;
  beforeEach(() => {
    store = createMemoryStore({ clock: systemClock });
  });
  afterEach(() => store.close());
  const issue = async (now: number): Promise<string> => formatBootstrapToken(await issueCredential(store, now, DAY_MS));

  it('is valid until it expires', async () => {
    const credential = await issue(0);
    await verifyCredential(store, credential, DAY_MS - 1);
    await expect(verifyCredential(store, credential, DAY_MS)).rejects.toThrow('expired at 1970-01-02T00:00:00.000Z');
  });

  it('is refused with another secret, or none', async () => {
    const [id] = (await issue(0)).split('.');
    for (const given of [`${id}.0123456789abcdef`, id!, ''])
      await expect(verifyCredential(store, given, 0)).rejects.toThrow('does not know this token');
  });

  it('is not stored in plain text', async () => {
    const [, secret] = (await issue(0)).split('.');
    const { kvs } = await store.range({ key: '\0', rangeEnd: '\0' });
    expect(kvs.map(({ value }) => Buffer.from(value).toString())).toEqual([expect.not.stringContaining(secret!)]);
  });

  it('is deleted a month after it has expired', async () => {
    const old = await issue(0);
    await issue(32 * DAY_MS);
    await expect(verifyCredential(store, old, 32 * DAY_MS)).rejects.toThrow('does not know this token');
  });
});
