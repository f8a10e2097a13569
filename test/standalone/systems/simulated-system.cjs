// Loaded with --require. Makes Node on Linux refuse what the system in SIMULATED_SYSTEM (darwin or win32) does not have. Paths keep their
// form, so this finds calls that need Linux, and is no proof that Nestor works there.
'use strict';
const fs = require('node:fs');
const { Server } = require('node:net');

const platform = process.env.SIMULATED_SYSTEM;
const isWindows = platform === 'win32';
Object.defineProperty(process, 'platform', { value: platform });

/** Makes a function fail with the code for the arguments that `isRefused` selects. */
function refuse(owner, name, code, isRefused) {
  const original = owner[name];
  owner[name] = function (...args) {
    if (!isRefused(...args)) return original.apply(this, args);
    const error = Object.assign(new Error(`${code}: ${name} on the simulated ${platform}`), { code });
    if (owner === fs.promises) return Promise.reject(error);
    throw error;
  };
}

const isKernelFile = (path) => /^\/(proc|sys)\//.test(String(path));
for (const name of ['open', 'readFile', 'readdir', 'stat']) {
  refuse(fs.promises, name, 'ENOENT', isKernelFile);
  refuse(fs, `${name}Sync`, 'ENOENT', isKernelFile);
}
refuse(Server.prototype, 'listen', 'EINVAL', (address) => {
  const path = typeof address === 'string' ? address : address?.path;
  return path !== undefined && (isWindows || path.startsWith('\0'));
});

if (isWindows) {
  process.getuid = process.getgid = undefined;
  // Links need a privilege. Directories are opened only to sync them.
  refuse(fs.promises, 'symlink', 'EPERM', () => true);
  refuse(fs.promises, 'open', 'EPERM', (path) => fs.statSync(path, { throwIfNoEntry: false })?.isDirectory());
}
