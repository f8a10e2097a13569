import { Readable } from 'node:stream';
import { packDirectory, packFile } from '#images/tar';
import { forwardEntries, packFlaws } from './worker-source';

describe('the entries of a worker', () => {
  const tree = 'nodes/w/local-volumes/pvc-1';
  const own = [packDirectory(tree), ...packFile(`${tree}/rows`, Buffer.from('1,2,3'))];
  const forward = async (entries: Buffer[]): Promise<Buffer> => {
    const written: Buffer[] = [];
    await forwardEntries(Readable.from(entries), 'w', ['pvc-1'], async (chunk) => void written.push(chunk));
    return Buffer.concat(written);
  };

  it('reach the backup unchanged', async () => {
    expect(await forward(own)).toEqual(Buffer.concat(own));
  });

  it.each(['pki/ca.key', 'nodes/server/local-volumes/pvc-2/rows', `${tree}0/rows`])(
    'may not include %s',
    async (path) => {
      await expect(forward([...own, ...packFile(path, Buffer.from('x'))])).rejects.toThrow('is not in its volumes');
    },
  );

  it('may report flaws of the requested volumes', async () => {
    const flaws = packFlaws('w', new Map(Object.entries({ 'pvc-1': 'too deep', 'pvc-2': 'not asked for' })));
    const reported = await forwardEntries(Readable.from([...own, ...flaws]), 'w', ['pvc-1'], jest.fn());
    expect(reported).toEqual([['pvc-1', 'too deep']]);
  });

  it('must be complete', async () => {
    await expect(forward([])).rejects.toThrow(`it did not send ${tree}`);
    await expect(forward([Buffer.concat(own).subarray(0, -510)])).rejects.toThrow('ends in the middle of an entry');
  });
});
