// `npm run link`: puts a link to this checkout's `nestor` into ~/.local/bin. `npm link` needs root wherever root has installed Node.
import { lstatSync, mkdirSync, readlinkSync, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { reportFailure, root } from './steps.mjs';

const program = join(root, 'bin/nestor');
const folder = join(homedir(), '.local/bin');
const link = join(folder, 'nestor');

try {
  if (process.platform === 'win32') throw new Error('on Windows, run npm link, which needs no administrator there');
  mkdirSync(folder, { recursive: true });
  const existing = lstatSync(link, { throwIfNoEntry: false });
  if (existing === undefined) symlinkSync(program, link);
  else if (!existing.isSymbolicLink() || readlinkSync(link) !== program)
    throw new Error(`${link} exists, and is not a link to this checkout; remove it, and run npm run link again`);
  console.log(`${link} now runs this checkout.`);
  if (!(process.env.PATH ?? '').split(delimiter).some((entry) => resolve(entry) === folder))
    console.log(
      `${folder} is not on your PATH. Run this, and add it to your shell's startup file:\n  export PATH="$HOME/.local/bin:$PATH"`,
    );
} catch (error) {
  reportFailure(error);
}
