'use strict';
// Loaded into every process by `--require`. Once a minute it collects garbage and writes what remains to a file, because the heap between two
// collections says nothing about leaks.
const { writeFileSync } = require('node:fs');
const { join } = require('node:path');
const { getHeapStatistics, setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');
const { isMainThread } = require('node:worker_threads');

const INTERVAL_MS = 60_000;

if (isMainThread) {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc');
  const file = join(process.env.ENDURANCE_PROBES, String(process.pid));
  setInterval(() => {
    collectGarbage();
    // V8 frees buffers in the background, and only the next collection waits for that. Only this flavor releases Node 24's pool of
    // free pages, which is resident but missing from the heap's statistics.
    collectGarbage({ type: 'major', flavor: 'last-resort' });
    const { rss, heapUsed, external } = process.memoryUsage();
    // V8 chooses how much room it keeps. The young generation alone varies between 1 and 32 MB.
    const freeHeap = getHeapStatistics().total_physical_size - heapUsed;
    const timers = process.getActiveResourcesInfo().filter((type) => type === 'Timeout').length;
    writeFileSync(file, JSON.stringify({ heap: heapUsed + external, memory: rss - freeHeap, timers }));
  }, INTERVAL_MS).unref();
}
