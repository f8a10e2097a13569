'use strict';
// Preloaded into a command, which passes it on to its children. Kills the command, and the child that is at work, before their n-th change of
// the file system or line of output. They count together, by the length of a file.
const fs = require('node:fs');

const { KILL_COUNTER: counter, KILL_AT: limit } = process.env;
const command = Number((process.env.KILL_PID ??= String(process.pid)));

function countCalls(object, name) {
  const original = object[name];
  object[name] = (...args) => {
    if (fs.existsSync(`/proc/${command}`)) {
      fs.appendFileSync(counter, '.');
      if (fs.statSync(counter).size === Number(limit))
        for (const pid of [command, process.pid]) process.kill(pid, 'SIGKILL');
    }
    return original(...args);
  };
}

for (const name of ['rename', 'rm', 'rmdir', 'writeFile']) countCalls(fs.promises, name);
countCalls(console, 'log');
