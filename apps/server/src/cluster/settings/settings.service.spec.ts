import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serverDirectory } from '#cluster';
import { type LocalServer } from '../../machine/local-server';
import { SettingsService } from './settings.service';

describe('a change of settings', () => {
  const directory = serverDirectory(mkdtempSync(join(tmpdir(), 'nestor-settings-')));
  afterAll(() => rmSync(directory.root, { recursive: true }));

  it('leaves no unfinished change behind if it has an unknown key', async () => {
    mkdirSync(directory.server);
    const settings = new SettingsService({ directory } as LocalServer);
    await expect(settings.apply({ texts: { addedLater: 'true' }, files: {} })).rejects.toThrow('has no key addedLater');
    expect(settings.isChanging()).toBe(false);
  });
});
