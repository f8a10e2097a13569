// Preloaded into the processes of a server. While /run/day-later exists, the clock of its supervisor is 25 hours ahead.
const { existsSync } = require('node:fs');

const SHIFT_MS = 25 * 3_600_000;

if (process.argv.slice(2, 4).join(' ') === 'server run') {
  const realNow = Date.now;
  Date.now = () => realNow() + (existsSync('/run/day-later') ? SHIFT_MS : 0);
}
