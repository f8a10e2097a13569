'use strict';
// Preloaded into a command. Kills it before it renames a file to a path whose end matches KILL_BEFORE.
const fs = require('node:fs');

const { rename } = fs.promises;
fs.promises.rename = (from, to) => {
  if (new RegExp(`${process.env.KILL_BEFORE}$`).test(to)) {
    fs.writeSync(2, `killed before the rename to ${to}\n`);
    process.kill(process.pid, 'SIGKILL');
  }
  return rename(from, to);
};
