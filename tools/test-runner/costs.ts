// test/costs.tsv: what each job has cost when it was last recorded. The table decides the order of the jobs, their slots, and the gate's parts.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Level, root } from './job';
import { UsageError } from './usage-error';

export interface Cost {
  /** Processor time, with all processes that the job has started. */
  readonly cpuSeconds: number;
  /** The duration, while other jobs ran beside it. */
  readonly seconds: number;
}

export interface CostRow extends Cost {
  readonly level: Level;
  readonly name: string;
}

const HEADER = ['level', 'cpu seconds', 'seconds', 'job'].join('\t');
const ROW = /^(gate|long)\t(\d+)\t(\d+)\t(.+)$/;

export class CostTable {
  constructor(readonly rows: readonly CostRow[]) {}

  /** @throws UsageError if a line is malformed */
  static read(file = join(root, 'test/costs.tsv')): CostTable {
    const lines = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split(/\r?\n/).slice(1) : [];
    return new CostTable(
      lines.map((line, index) => {
        const [, level, cpuSeconds, seconds, name] = ROW.exec(line) ?? [];
        if (name === undefined)
          throw new UsageError(`${file}:${index + 2}: expected these columns, with tabs: ${HEADER}`);
        return { level: level as Level, name, cpuSeconds: Number(cpuSeconds), seconds: Number(seconds) };
      }),
    );
  }

  /** The job's row at this level, or else its row in the gate. Undefined if the job has never been recorded. */
  find(level: Level, name: string): Cost | undefined {
    const rows = this.rows.filter((row) => row.name === name);
    return rows.find((row) => row.level === level) ?? rows.find((row) => row.level === 'gate');
  }

  /** A table in which these rows replace the earlier ones of the same jobs. */
  with(measured: readonly CostRow[]): CostTable {
    const rows = new Map([...this.rows, ...measured].map((row) => [`${row.level} ${row.name}`, row]));
    return new CostTable([...rows.values()]);
  }

  /** Sorts by name, so that a change of one cost changes one line. */
  write(file = join(root, 'test/costs.tsv')): void {
    const sorted = this.rows.toSorted((a, b) => a.level.localeCompare(b.level) || (a.name < b.name ? -1 : 1));
    const lines = sorted.map(({ level, cpuSeconds, seconds, name }) =>
      [level, Math.ceil(cpuSeconds), Math.ceil(seconds), name].join('\t'),
    );
    writeFileSync(file, `${[HEADER, ...lines].join('\n')}\n`);
  }
}
