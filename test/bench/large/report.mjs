// Collects latencies and counts, and prints them for each phase of the benchmark.
import { readFileSync } from 'node:fs';
import { residentMegabytes, treeCpuMilliseconds } from '../process-usage.mjs';

/** Upstream's objectives for the 99th percentile, by the first word of a row. */
const OBJECTIVES_MS = { write: 1000, list: 30_000, start: 5000 };

export const isRunning = (child) => (child.exitCode ?? child.signalCode) === null;

export function say(text) {
  process.stdout.write(`${(performance.now() / 1000).toFixed(0).padStart(5)} s  ${text}\n`);
}

function printRow(name, ...cells) {
  process.stdout.write(`         ${name.padEnd(40)}${cells.map((cell) => String(cell).padStart(11)).join('')}\n`);
}

function readMachineTicks() {
  const ticks = readFileSync('/proc/stat', 'utf8').match(/\d+/g).slice(0, 8).map(Number);
  return { all: ticks.reduce((sum, one) => sum + one), idle: ticks[3] + ticks[4] };
}

export class Report {
  constructor(cluster) {
    this.cluster = cluster;
    this.begin('set-up');
  }

  /** Starts a phase. All figures count from here. */
  begin(phase) {
    this.phase = phase;
    this.start = performance.now();
    this.latencies = new Map();
    this.counts = new Map();
    this.machine = readMachineTicks();
    this.cpuMs = new Map(this.#processes.map(([name, { pid }]) => [name, treeCpuMilliseconds(pid)]));
  }

  get #processes() {
    return [...this.cluster.children].filter(([, child]) => isRunning(child));
  }

  count(name, amount = 1) {
    this.counts.set(name, (this.counts.get(name) ?? 0) + amount);
  }

  /** @param ms Infinity for an operation that failed */
  record(row, ms) {
    if (!this.latencies.has(row)) this.latencies.set(row, []);
    this.latencies.get(row).push(ms);
  }

  get meetsObjectives() {
    return this.#summarize().every(({ p99, objective }) => p99 <= objective);
  }

  #summarize() {
    return [...this.latencies.keys()]
      .sort((a, b) => a.localeCompare(b))
      .map((row) => {
        const sorted = Float64Array.from(this.latencies.get(row)).sort();
        const [median, p99, most] = [0.5, 0.99, 1].map((share) =>
          Math.round(sorted[Math.ceil(sorted.length * share) - 1]),
        );
        return { row, samples: sorted.length, median, p99, most, objective: OBJECTIVES_MS[row.split(' ')[0]] };
      });
  }

  print(state, thinNodes) {
    const elapsedMs = performance.now() - this.start;
    const { all, idle } = readMachineTicks();
    const busy = 100 - (100 * (idle - this.machine.idle)) / (all - this.machine.all);
    say(`${this.phase}, for ${(elapsedMs / 1000).toFixed(0)} s: ${state}; the machine was ${busy.toFixed(0)} % busy`);
    printRow('milliseconds', 'samples', 'median', 'p99', 'maximum', 'objective');
    for (const { row, samples, median, p99, most, objective } of this.#summarize())
      printRow(`  ${row}`, samples, median, p99, most, objective, p99 <= objective ? 'met' : 'MISSED');
    printRow('processes', '% of core', 'MB (RSS)');
    for (const [name, { pid }] of this.#processes) {
      try {
        const share = (100 * (treeCpuMilliseconds(pid) - (this.cpuMs.get(name) ?? 0))) / elapsedMs;
        printRow(`  ${name}`, share.toFixed(1), residentMegabytes([pid]).toFixed(0));
      } catch (error) {
        printRow(`  ${name} is ending: ${error.message}`);
      }
    }
    printRow('thin agents and the client', 'total', '/node/min');
    for (const [name, total] of this.counts)
      printRow(`  ${name}`, total, ((total * 60_000) / elapsedMs / thinNodes).toFixed(1));
  }
}
