// The results as Markdown tables. A result is { measure, samples }, with a list of samples for each server; Nestor's is the first.
import { quantileOf } from '../pods.mjs';

const median = (values) => quantileOf(values, 0.5);
const number = (value, digits = 3) => value.toLocaleString('en', { maximumSignificantDigits: digits });

/** How many times better Nestor is: the median of the rounds, and their range. */
function advantage([own, other], valueOf, isMoreBetter) {
  const ratios = own.map((sample, round) => (valueOf(sample) / valueOf(other[round])) ** (isMoreBetter ? 1 : -1));
  return `${median(ratios).toFixed(1)} (${Math.min(...ratios).toFixed(1)} to ${Math.max(...ratios).toFixed(1)})`;
}

export function speedTable(names, results) {
  const isComparison = names.length > 1;
  const rows = results.map(({ measure: { title, unit, goal = '' }, samples }) => {
    const isRate = unit === '/s';
    const valueOf = ({ value }) => value;
    const values = samples.map((own) => `${number(median(own.map(valueOf)))}${isRate ? '' : ' '}${unit}`);
    return [title, ...values, ...(isComparison ? [advantage(samples, valueOf, isRate), String(goal)] : [])];
  });
  return table(['', ...names, ...(isComparison ? ['times better', 'goal'] : [])], rows);
}

export function costTable(names, results) {
  const isComparison = names.length > 1;
  const rows = results
    .filter(({ samples }) => samples[0][0].cost !== undefined)
    .map(({ measure: { title, costTitle = title }, samples }) => {
      const cpuOf = ({ cost }) => cost.cpuMs;
      const cpu = samples.map((own) => cpuTime(median(own.map(cpuOf))));
      const bytes = ['sent', 'received'].map((name) => byteCount(samples[0].map(({ cost }) => cost[name])));
      return [costTitle, ...cpu, ...(isComparison ? [advantage(samples, cpuOf, false)] : []), ...bytes];
    });
  const ratio = isComparison ? ['times less'] : [];
  return table(['CPU time for each', ...names, ...ratio, 'bytes to Nestor', 'bytes from Nestor'], rows);
}

export function cpuTime(ms) {
  return ms < 10 ? `${number(ms * 1000)} µs` : `${number(ms)} ms`;
}

function byteCount(counts) {
  return counts.includes(undefined) ? '' : number(median(counts));
}

export function table(head, rows) {
  const widths = head.map((_, column) => Math.max(...[head, ...rows].map((row) => row[column].length)));
  const rule = widths.map((width) => '-'.repeat(width));
  const line = (row) => `| ${row.map((cell, column) => cell.padEnd(widths[column])).join(' | ')} |\n`;
  return [head, rule, ...rows].map(line).join('');
}
