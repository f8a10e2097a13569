import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The message of a warning or an error, in the log format of a component, etcd or NATS. */
function parseWarning(line) {
  if (/"level":("(warn|error|fatal)"|[456]0)/.test(line)) return /"msg":"((?:[^"\\]|\\.)*)"/.exec(line)?.[1];
  return /\[(?:WRN|ERR|FTL)\] (.*)/.exec(line)?.[1].replaceAll(/\d+/g, 'N');
}

/** Prints how often the processes have logged each warning and error. */
export function printWarnings({ directory, children }) {
  const warnings = [...children.keys()].flatMap((name) => {
    const lines = readFileSync(join(directory, `${name}.log`), 'utf8').split('\n');
    return lines
      .flatMap((line) => parseWarning(line) ?? [])
      .map((text) => ({ text, source: name.replace(/-\d+$/, '') }));
  });
  process.stdout.write(`${warnings.length} warnings and errors in the logs\n`);
  for (const text of new Set(warnings.map((warning) => warning.text))) {
    const group = warnings.filter((warning) => warning.text === text);
    const sources = new Set(group.map(({ source }) => source));
    process.stdout.write(`  ${group.length} × ${text} (${[...sources].join(', ')})\n`);
  }
}

export function copyLogs({ directory, children }, target) {
  for (const name of children.keys()) cpSync(join(directory, `${name}.log`), join(target, `${name}.log`));
}
