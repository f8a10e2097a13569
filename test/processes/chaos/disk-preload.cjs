'use strict';
// Simulates a member's disk inside its process (`disk.ts`). Writes go to the file at once, as into the page cache. The
// overwritten content is saved until the write is durable: for O_DSYNC descriptors when the write completes, otherwise when
// `fdatasync` completes. File names count as durable at once; `SimulatedFiles` also tests that they can be lost.
const fs = require('node:fs');
const path = require('node:path');

const control = process.env.CHAOS_DISK;
const undoDirectory = `${control}-unsynced`;
const data = process.env.STORE_DATA_DIR;
const { open, close, write, ftruncate, fdatasync } = fs;

/** Open files of the store, by descriptor. */
const files = new Map();

/** @returns {{ delayMs?: number, error?: string }} the configured faults */
function configuredFaults() {
  try {
    return JSON.parse(fs.readFileSync(control, 'utf8'));
  } catch {
    // There is no configuration, or it is being written.
    return {};
  }
}

/** Calls back after the configured delay, with the configured error. */
function completeWithFaults(callback) {
  const { delayMs = 0, error } = configuredFaults();
  const failure = error ? Object.assign(new Error(`${error}: the disk is broken`), { code: error }) : null;
  if (delayMs > 0) setTimeout(callback, delayMs, failure);
  else callback(failure);
}

/** Saves the content that a write replaces, and the file's size. @returns the path of the undo record */
function saveUndoRecord({ inode }, descriptor, position, length) {
  const size = fs.fstatSync(descriptor).size;
  const old = Buffer.alloc(Math.max(0, Math.min(length, size - position)));
  fs.readSync(descriptor, old, 0, old.length, position);
  // Names sort by creation, also across restarts and changes of the wall clock.
  const name = path.join(undoDirectory, `${inode}-${String(process.hrtime.bigint()).padStart(20, '0')}`);
  const written = Number.isFinite(length) ? length : old.length;
  fs.writeFileSync(name, JSON.stringify({ inode, position, length: written, size, old: old.toString('base64') }));
  return name;
}

function undoRecordsOf({ inode }) {
  return fs.readdirSync(undoDirectory).filter((name) => name.startsWith(`${inode}-`));
}

/** Removes the undo record of a durable write, and the records of earlier writes that it has overwritten, such as a failed attempt. */
function markDurable(file, undoRecord, start, end) {
  fs.rmSync(undoRecord, { force: true });
  const records = undoRecordsOf(file).map((name) => path.join(undoDirectory, name));
  for (const earlier of records.filter((record) => record < undoRecord)) {
    // A record is empty if the member was killed while it wrote it.
    const { position, length } = JSON.parse(fs.readFileSync(earlier, 'utf8') || '{}');
    if (length > 0 && position >= start && position + length <= end) fs.rmSync(earlier);
  }
}

/** Replaces a function of `fs`, and keeps its `util.promisify` properties. */
function replace(name, replacement) {
  const original = fs[name];
  for (const symbol of Object.getOwnPropertySymbols(original)) {
    Object.defineProperty(replacement, symbol, Object.getOwnPropertyDescriptor(original, symbol));
  }
  fs[name] = replacement;
}

if (control !== undefined) {
  fs.mkdirSync(undoDirectory, { recursive: true });

  replace('open', (file, flags, mode, callback) => {
    open(file, flags, mode, (error, descriptor) => {
      if (!error && typeof flags === 'number' && String(file).startsWith(data)) {
        const isSynchronous = (flags & fs.constants.O_DSYNC) !== 0;
        files.set(descriptor, { inode: fs.fstatSync(descriptor).ino, isSynchronous });
      }
      callback(error, descriptor);
    });
  });

  replace('close', (descriptor, callback) => {
    files.delete(descriptor);
    close(descriptor, callback);
  });

  replace('write', (descriptor, buffer, offset, length, position, callback) => {
    const file = files.get(descriptor);
    if (file === undefined) return write(descriptor, buffer, offset, length, position, callback);
    const undoRecord = saveUndoRecord(file, descriptor, position, length);
    write(descriptor, buffer, offset, length, position, (error, written) => {
      if (error || !file.isSynchronous) return callback(error, written, buffer);
      completeWithFaults((failure) => {
        if (failure === null) markDurable(file, undoRecord, position, position + length);
        callback(failure, written, buffer);
      });
    });
  });

  replace('ftruncate', (descriptor, length, callback) => {
    const file = files.get(descriptor);
    if (file !== undefined) saveUndoRecord(file, descriptor, length, Infinity);
    ftruncate(descriptor, length, callback);
  });

  replace('fdatasync', (descriptor, callback) => {
    const file = files.get(descriptor);
    if (file === undefined) return fdatasync(descriptor, callback);
    const before = undoRecordsOf(file);
    fdatasync(descriptor, (error) => {
      if (error) return callback(error);
      completeWithFaults((failure) => {
        if (failure === null) for (const name of before) fs.rmSync(path.join(undoDirectory, name), { force: true });
        callback(failure);
      });
    });
  });
}
