import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dataDirectory, type DataDirectory, stateOnDisk } from '#cluster';
import { systemClock } from '#machinery';
import { resolveConfig } from '../../../composition';
import { guardingEncryption, undoingFirstStart } from './stored-data';

let directory: DataDirectory;
beforeEach(() => void (directory = dataDirectory(mkdtempSync(join(tmpdir(), 'nestor-stored-')))));
afterEach(() => rmSync(directory.root, { recursive: true }));

describe('a failed start', () => {
  it.each([
    ['removes the store that it has created', false, false, false],
    ['keeps the store of an earlier start', true, false, true],
    ['keeps a store that clients could write to', false, true, true],
  ])('%s', async (_, hadStore, wasAnnounced, isKept) => {
    if (hadStore) mkdirSync(directory.store);
    const start = (): Promise<void> => {
      mkdirSync(directory.store, { recursive: true });
      if (wasAnnounced) writeFileSync(directory.kubeconfig, '');
      return Promise.reject(new Error('no port'));
    };
    await expect(undoingFirstStart(directory, start)).rejects.toThrow('no port');
    expect(existsSync(directory.store)).toBe(isKept);
  });
});

it('refuses to drop the encryption setting until no object is encrypted', async () => {
  writeFileSync(directory.lastSettingsFile, '{"components.gateway.ENCRYPTION_PROVIDER_CONFIG":"/keys.yaml"}');
  const state = stateOnDisk(directory);
  const guarded = guardingEncryption(state, await resolveConfig(directory, {}, {}));
  const write = async (value: string): Promise<void> => {
    const opened = await state.openStore({ clock: systemClock });
    await opened.store.put({ key: '/registry/core/secrets/a/b', value: Buffer.from(value) });
    await opened.close();
  };
  await write('k8s:enc:aesgcm:v1:key1:…');
  await expect(guarded.openStore({ clock: systemClock })).rejects.toThrow('Set it to /keys.yaml again');
  await write('{}');
  await (await guarded.openStore({ clock: systemClock })).close();
});
