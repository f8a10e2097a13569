// Loaded into each process of the server. When the folder's file `request` changes, it collects garbage and reports what is left.
// Without a collection, the size of a process says more about V8's recent heuristics than about what the process keeps.
const { watchFile, writeFileSync } = require('node:fs');
const { setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');
const { isMainThread } = require('node:worker_threads');

const folder = '/run/memory-probe';

if (isMainThread) {
  watchFile(`${folder}/request`, { persistent: false, interval: 1_000 }, ({ nlink }) => {
    if (nlink === 0) return;
    setFlagsFromString('--expose-gc');
    runInNewContext('gc')({ type: 'major', execution: 'sync', flavor: 'last-resort' });
    const { heapUsed, external } = process.memoryUsage();
    writeFileSync(`${folder}/${process.pid}.txt`, `${heapUsed + external} ${process.argv.slice(2, 4).join(' ')}\n`);
  });
}
