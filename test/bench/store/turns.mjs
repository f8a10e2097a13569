// Measures the length of this process's event loop iterations in CPU time. Unlike real time, it does not depend on the load of
// the machine.
import fs from 'node:fs';

const FILE = `/proc/${process.pid}/task/${process.pid}/schedstat`;

/** CPU time of the main thread in nanoseconds. */
function cpuNanos(descriptor, memory) {
  const length = fs.readSync(descriptor, memory, 0, memory.length, 0);
  return Number(memory.toString('latin1', 0, length).split(' ')[0]);
}

/** Starts the measurement. The returned function ends it and returns the durations in milliseconds. */
export function watchSlots() {
  const [descriptor, memory] = [fs.openSync(FILE, 'r'), Buffer.alloc(128)];
  const turns = [];
  let isOver = false;
  let last = cpuNanos(descriptor, memory);
  const look = () => {
    const now = cpuNanos(descriptor, memory);
    turns.push((now - last) / 1e6);
    last = now;
  };
  const turn = () => {
    if (isOver) return;
    look();
    setImmediate(turn);
  };
  setImmediate(turn);
  return () => {
    isOver = true;
    // Include the current iteration.
    look();
    fs.closeSync(descriptor);
    turns.sort((a, b) => a - b);
    const at = (share) => (turns[Math.floor(share * (turns.length - 1))] ?? 0).toFixed(1);
    return {
      p50: at(0.5),
      p99: at(0.99),
      most: at(1),
      over10: turns.filter((ms) => ms > 10).length,
      count: turns.length,
    };
  };
}
