import { StoreError, type StoreOperator } from '#store';
import { removeAndConfirm } from './store-member';

const hangUp = new StoreError('unavailable', 'no response from a member of the store: socket hang up');

function operatorWith(memberList: () => Promise<{ id: bigint }[]>, failure = hangUp): StoreOperator {
  return { memberRemove: () => Promise.reject(failure), memberList } as unknown as StoreOperator;
}

describe('the removal of a member whose response is lost', () => {
  it('succeeds if the member is gone after the election', async () => {
    const list = jest
      .fn()
      .mockRejectedValueOnce(new StoreError('unavailable', 'no leader'))
      .mockResolvedValue([{ id: 2n }]);
    await removeAndConfirm(operatorWith(list), 1n);
    expect(list).toHaveBeenCalledTimes(2);
  });

  it('fails if the member is still listed', async () => {
    const operator = operatorWith(() => Promise.resolve([{ id: 1n }, { id: 2n }]));
    await expect(removeAndConfirm(operator, 1n)).rejects.toBe(hangUp);
  });
});

it('reports a refused removal at once', async () => {
  const [list, refusal] = [jest.fn(), new StoreError('failed-precondition', 'not enough started members')];
  await expect(removeAndConfirm(operatorWith(list, refusal), 1n)).rejects.toBe(refusal);
  expect(list).not.toHaveBeenCalled();
});
